using LockService.Testing.Histories;

namespace LockService.Simulation.Clients;

/// <summary>A response as an HTTP client would see it.</summary>
/// <param name="Status">The HTTP status that the API would return, or 0 if no response arrived.</param>
/// <param name="Value">The response's content.</param>
internal readonly record struct Response<T>(int Status, T? Value = default)
{
    internal const int Ok = 200;
    internal const int Held = 409;
    internal const int Ended = 410;
    internal const int TooMany = 429;
    internal const int InternalError = 500;
    internal const int Unavailable = 503;
    internal const int Unknown = 504;

    /// <summary>
    /// Stands for the API's <c>409 idempotency-in-progress</c>. The simulation has only status codes and no error codes, and 409 already
    /// means <see cref="Held"/>, so this case gets a status of its own.
    /// </summary>
    internal const int InProgress = 425;

    /// <summary>What the status implies about the request's effect.</summary>
    internal CallOutcome Outcome =>
        Status switch
        {
            Ok => CallOutcome.Done,
            0 or Unknown or InternalError => CallOutcome.Unknown,
            _ => CallOutcome.Rejected,
        };

    /// <summary>Whether a request with an idempotency key should be retried.</summary>
    internal bool NeedsRepetition => Status is 0 or Unknown or Unavailable or InProgress;

    /// <summary>Whether the outcome is unknown: there was no response, or it was 504.</summary>
    internal bool IsOpen => Status is 0 or Unknown;
}
