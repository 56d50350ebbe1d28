using LockService.Store.Sessions;

namespace LockService.Recipes;

/// <summary>The state of an instance's connection to ZooKeeper.</summary>
/// <param name="Connected">Whether the instance is connected to a server that commits writes in time, and is not draining.</param>
/// <param name="Draining">Whether the instance is shutting down.</param>
/// <param name="SessionState"><c>connecting</c>, <c>connected</c> or <c>ended</c>.</param>
/// <param name="SessionId">The session's id in hexadecimal; null before the first connection.</param>
/// <param name="SessionTimeout">The timeout the servers granted; null before the first connection.</param>
/// <param name="Server">The address of the connected server, or <c>embedded</c> for the embedded store; null while disconnected.</param>
/// <param name="Ensemble">The configured servers and those learned from the ensemble; empty for the embedded store.</param>
public sealed record StoreStatus(
    bool Connected,
    bool Draining,
    string SessionState,
    string? SessionId,
    TimeSpan? SessionTimeout,
    string? Server,
    IReadOnlyList<ServerReport> Ensemble
);
