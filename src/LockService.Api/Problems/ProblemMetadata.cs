namespace LockService.Api.Problems;

/// <summary>
/// Declares in the OpenAPI document that an endpoint can return an error. Result types in a handler's signature add it themselves.
/// </summary>
/// <param name="Kind">The error.</param>
/// <param name="Exception">The recipe exception that this endpoint reports as the error, or null.</param>
internal sealed record ProblemMetadata(ProblemKind Kind, Type? Exception = null);

/// <summary>
/// Declares the errors that arise outside the handlers: in parameter binding, and from exceptions that the problem mapper translates.
/// </summary>
internal static class ProblemMetadataExtensions
{
    /// <summary>
    /// Declares the errors of every endpoint that uses ZooKeeper. List endpoints skip znodes of another kind, so they never return
    /// wrong-kind.
    /// </summary>
    internal static RouteGroupBuilder WithStoreProblems(this RouteGroupBuilder group)
    {
        ((IEndpointConventionBuilder)group).Finally(endpoint =>
        {
            bool isList =
                endpoint is RouteEndpointBuilder { RoutePattern.Parameters.Count: 0 }
                && endpoint.Metadata.OfType<HttpMethodMetadata>().Last().HttpMethods.Contains(HttpMethods.Get);
            if (!isList)
            {
                endpoint.Metadata.Add(new ProblemMetadata(ProblemKind.WrongKind));
            }
        });
        return group.WithProblems(ProblemKind.StoreUnavailable, ProblemKind.Draining);
    }

    /// <summary>Declares the errors of every endpoint that reads a request body.</summary>
    internal static RouteHandlerBuilder WithCommandProblems(this RouteHandlerBuilder endpoint) =>
        endpoint.WithProblems(ProblemKind.TooLarge, ProblemKind.UnsupportedMediaType);

    /// <summary>
    /// Declares errors. An endpoint that can return too-many-waiters is also marked with <see cref="LongRunningMetadata"/>.
    /// </summary>
    internal static TBuilder WithProblems<TBuilder>(this TBuilder builder, params ProblemKind[] kinds)
        where TBuilder : IEndpointConventionBuilder =>
        builder.WithMetadata([
            .. kinds.Select(kind => new ProblemMetadata(kind)),
            .. kinds.Where(kind => kind == ProblemKind.TooManyWaiters).Select(_ => new LongRunningMetadata()),
        ]);

    /// <summary>
    /// Declares an error that a recipe reports by throwing an exception. The exception's message becomes the problem's detail.
    /// </summary>
    internal static RouteHandlerBuilder WithProblem<TException>(this RouteHandlerBuilder endpoint, ProblemKind kind)
        where TException : Exception => endpoint.WithMetadata(new ProblemMetadata(kind, typeof(TException)));
}
