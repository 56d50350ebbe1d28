namespace LockService.Api.Problems;

/// <summary>Tells the document that an endpoint may answer with a problem. Results do so for themselves when a handler returns them.</summary>
/// <param name="Kind">The problem.</param>
/// <param name="Exception">The exception of the recipes that is this problem here; null for none.</param>
internal sealed record ProblemMetadata(ProblemKind Kind, Type? Exception = null);

/// <summary>Says of an endpoint that requests may stay there for long: that they wait for something, or follow it.</summary>
internal sealed record MayWait;

/// <summary>Declares problems that come from outside the handlers: from reading the request, and from the problem mapper.</summary>
internal static class ProblemMetadataExtensions
{
    /// <summary>Declares what every endpoint may answer that asks ZooKeeper. Lists leave out what is of another kind.</summary>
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

    /// <summary>Declares what every endpoint may answer that reads a body and changes something.</summary>
    internal static RouteHandlerBuilder WithCommandProblems(this RouteHandlerBuilder endpoint) =>
        endpoint.WithProblems(ProblemKind.TooLarge, ProblemKind.UnsupportedMediaType, ProblemKind.OutcomeUnknown);

    /// <summary>Declares problems. Whoever can be told that there are too many waiters may become one.</summary>
    internal static TBuilder WithProblems<TBuilder>(this TBuilder builder, params ProblemKind[] kinds)
        where TBuilder : IEndpointConventionBuilder =>
        builder.WithMetadata([
            .. kinds.Select(kind => new ProblemMetadata(kind)),
            .. kinds.Where(kind => kind == ProblemKind.TooManyWaiters).Select(_ => new MayWait()),
        ]);

    /// <summary>Declares a problem that the recipes tell by an exception, whose message becomes the problem's detail.</summary>
    internal static RouteHandlerBuilder WithProblem<TException>(this RouteHandlerBuilder endpoint, ProblemKind kind)
        where TException : Exception => endpoint.WithMetadata(new ProblemMetadata(kind, typeof(TException)));
}
