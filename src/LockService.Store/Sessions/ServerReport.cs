using LockService.ZooKeeper;

namespace LockService.Store.Sessions;

/// <summary>What an instance knows of one ZooKeeper server.</summary>
/// <param name="Address">The host and port, as in the connect string.</param>
/// <param name="State">The state at the last check.</param>
/// <param name="Failure">Why the server is unreachable; otherwise null.</param>
public sealed record ServerReport(string Address, ServerMode State, string? Failure = null)
{
    /// <summary>The state's name in the API, the metrics and the log.</summary>
    public string StateName => State.ToText();

    internal string Describe() => Failure is null ? StateName : $"{StateName} ({Failure})";
}
