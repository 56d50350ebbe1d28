using LockService.Testing.Histories;

namespace LockService.Simulation.Clients;

/// <summary>An answer as a client over HTTP sees it.</summary>
/// <param name="Status">The status that the API gives it; 0 without an answer.</param>
/// <param name="Value">What was answered.</param>
internal readonly record struct Answer<T>(int Status, T? Value = default)
{
    internal const int Ok = 200;
    internal const int Held = 409;
    internal const int Ended = 410;
    internal const int TooMany = 429;
    internal const int InternalError = 500;
    internal const int Unavailable = 503;
    internal const int Unknown = 504;

    /// <summary>Stands for the API's 409 with the code <c>idempotency-in-progress</c>, which only a caller who repeats can get.</summary>
    internal const int InProgress = 425;

    /// <summary>What it tells.</summary>
    internal CallOutcome Outcome =>
        Status switch
        {
            Ok => CallOutcome.Done,
            0 or Unknown or InternalError => CallOutcome.Unknown,
            _ => CallOutcome.Refused,
        };

    /// <summary>Whether a request under a key is to be sent again.</summary>
    internal bool NeedsRepetition => Status is 0 or Unknown or Unavailable or InProgress;

    /// <summary>Whether the request may have been carried out although nobody said so.</summary>
    internal bool IsOpen => Status is 0 or Unknown;
}
