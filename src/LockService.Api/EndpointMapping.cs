using System.Reflection;
using Microsoft.AspNetCore.Http.Metadata;

namespace LockService.Api;

/// <summary>
/// Maps endpoints whose handlers are made ready by their first requests. The framework's methods of these names do that for all endpoints before the first
/// request of any, which takes as long as all the rest of the start. In the namespaces of this project these methods win over them.
/// </summary>
internal static class EndpointMapping
{
    private static readonly string[] s_read = [HttpMethods.Get, HttpMethods.Head];
    private static readonly string[] s_get = [HttpMethods.Get];
    private static readonly string[] s_post = [HttpMethods.Post];
    private static readonly string[] s_put = [HttpMethods.Put];
    private static readonly string[] s_patch = [HttpMethods.Patch];
    private static readonly string[] s_delete = [HttpMethods.Delete];

    /// <summary>Maps what can be read: GET, and HEAD with the same answer but for its body.</summary>
    internal static RouteHandlerBuilder MapRead(this IEndpointRouteBuilder routes, string pattern, Delegate handler) =>
        routes.Map(pattern, s_read, handler);

    internal static RouteHandlerBuilder MapGet(this IEndpointRouteBuilder routes, string pattern, Delegate handler) =>
        routes.Map(pattern, s_get, handler);

    internal static RouteHandlerBuilder MapPost(this IEndpointRouteBuilder routes, string pattern, Delegate handler) =>
        routes.Map(pattern, s_post, handler);

    internal static RouteHandlerBuilder MapPut(this IEndpointRouteBuilder routes, string pattern, Delegate handler) =>
        routes.Map(pattern, s_put, handler);

    internal static RouteHandlerBuilder MapPatch(this IEndpointRouteBuilder routes, string pattern, Delegate handler) =>
        routes.Map(pattern, s_patch, handler);

    internal static RouteHandlerBuilder MapDelete(this IEndpointRouteBuilder routes, string pattern, Delegate handler) =>
        routes.Map(pattern, s_delete, handler);

    private static RouteHandlerBuilder Map(this IEndpointRouteBuilder routes, string pattern, string[] methods, Delegate handler) =>
        RouteHandlerServices.Map(routes, pattern, handler, methods, InferMetadata, static (handler, options, metadata) =>
        {
            var ready = new Lazy<RequestDelegate>(() => RequestDelegateFactory.Create(handler, options).RequestDelegate);
            return new RequestDelegateResult(context => ready.Value(context), metadata!.EndpointMetadata);
        });

    /// <summary>Asks the types of the parameters and of the result what they have to say of the endpoint. The framework would also work out how to bind each parameter.</summary>
    private static RequestDelegateMetadataResult InferMetadata(MethodInfo handler, RequestDelegateFactoryOptions? options)
    {
        EndpointBuilder endpoint = options!.EndpointBuilder!;
        foreach (ParameterInfo parameter in handler.GetParameters())
        {
            Populate(parameter.ParameterType, typeof(IEndpointParameterMetadataProvider), parameter, endpoint);
        }

        Type result =
            handler.ReturnType.IsGenericType && handler.ReturnType.IsAssignableTo(typeof(Task))
                ? handler.ReturnType.GenericTypeArguments[0]
                : handler.ReturnType;
        Populate(result, typeof(IEndpointMetadataProvider), handler, endpoint);
        return new RequestDelegateMetadataResult { EndpointMetadata = [.. endpoint.Metadata] };
    }

    private static void Populate(Type type, Type provider, object subject, EndpointBuilder endpoint)
    {
        if (type.IsAssignableTo(provider))
        {
            type.GetInterfaceMap(provider).TargetMethods[0].Invoke(null, [subject, endpoint]);
        }
    }
}
