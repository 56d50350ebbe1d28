using System.Reflection;
using LockService.Api.Problems;
using LockService.Api.Requests;
using LockService.Recipes.Queues;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.OpenApi;

namespace LockService.Api.Queues;

/// <summary>The conditions that name the state of a queue or a message that an operator saw.</summary>
/// <remarks>
/// They are query parameters instead of <c>If-Match</c>, because an instance of an earlier release rejects a parameter that it does not
/// know, but would ignore the header and apply the change. Like an entity tag, a value is not validated: a malformed one results in 412.
/// </remarks>
internal static class QueueConditions
{
    /// <summary>Declares the response to a condition that does not hold.</summary>
    internal static RouteHandlerBuilder WithQueueCondition(this RouteHandlerBuilder endpoint) =>
        endpoint.WithProblem<QueueChangedException>(ProblemKind.PreconditionFailed);

    internal static string? Read(HttpContext context, string parameter)
    {
        var errors = new RequestErrors();
        string? value = PageQuery.ReadOne(context.Request.Query, parameter, errors);
        errors.ThrowIfAny();
        return value;
    }

    internal static ParameterMetadata Describe(string parameter, string text) =>
        new(ParameterLocation.Query, parameter, text, new() { Type = JsonSchemaType.String });
}

/// <summary>The version that a message must have.</summary>
/// <param name="Value">Null for any version.</param>
internal readonly record struct MessageVersionInQuery(string? Value) : IEndpointParameterMetadataProvider
{
    internal const string Parameter = "version";

    public static ValueTask<MessageVersionInQuery> BindAsync(HttpContext context) =>
        new(new MessageVersionInQuery(QueueConditions.Read(context, Parameter)));

    public static void PopulateMetadata(ParameterInfo parameter, EndpointBuilder builder) =>
        builder.Metadata.Add(QueueConditions.Describe(Parameter, "Apply the change only if the message still has this `version`."));
}

/// <summary>The required version that names one delivery of a message.</summary>
internal readonly record struct DeliveryInQuery(string Version) : IEndpointParameterMetadataProvider
{
    private const string Parameter = MessageVersionInQuery.Parameter;

    public static ValueTask<DeliveryInQuery> BindAsync(HttpContext context)
    {
        string version = QueueConditions.Read(context, Parameter)
            ?? throw new ProblemException(InvalidRequest.For(Parameter, "is required. Get the leased message, and send its version."));
        return new(new DeliveryInQuery(version));
    }

    public static void PopulateMetadata(ParameterInfo parameter, EndpointBuilder builder) =>
        builder.Metadata.Add(
            QueueConditions.Describe(Parameter, "The `version` that the message had during the delivery to revoke.") with
            {
                IsRequired = true,
                Example = QueueExamples.Version,
            }
        );
}

/// <summary>The state of a queue after which no message may have been enqueued.</summary>
/// <param name="Value">Null for no condition.</param>
internal readonly record struct AsOfInQuery(string? Value) : IEndpointParameterMetadataProvider
{
    private const string Parameter = "asOf";

    public static ValueTask<AsOfInQuery> BindAsync(HttpContext context) => new(new AsOfInQuery(QueueConditions.Read(context, Parameter)));

    public static void PopulateMetadata(ParameterInfo parameter, EndpointBuilder builder) =>
        builder.Metadata.Add(
            QueueConditions.Describe(
                Parameter,
                "The `asOf` of a queue state that you have read. Delete the queue only if nothing was enqueued since."
            )
        );
}
