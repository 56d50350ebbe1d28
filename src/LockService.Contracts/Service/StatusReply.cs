using System.ComponentModel.DataAnnotations;
using System.Text.Json.Serialization;

namespace LockService.Contracts.Service;

/// <summary>The status of the instance that handled the request.</summary>
/// <param name="Version">The service's version.</param>
/// <param name="InstanceId">A random id that the instance generates at every start.</param>
/// <param name="Draining">Whether the instance is shutting down.</param>
/// <param name="ZooKeeper">The instance's connection to ZooKeeper.</param>
public sealed record StatusReply(
    [property: Required] string Version,
    [property: Required] string InstanceId,
    [property: Required] bool Draining,
    [property: Required] ZooKeeperReply ZooKeeper
)
{
    /// <summary>True while the disk of the embedded store is full and new data is rejected; otherwise absent.</summary>
    public bool? DiskFull { get; init; }
}

/// <summary>An instance's connection to ZooKeeper.</summary>
/// <param name="State">`connecting`, `connected` or `ended`.</param>
/// <param name="SessionId">The session's id in hexadecimal; null before the first connection.</param>
/// <param name="SessionTimeoutMs">The session timeout negotiated with ZooKeeper, in milliseconds; null before the first connection.</param>
/// <param name="Server">The server in use; `embedded` for the embedded store; null while there is none.</param>
/// <param name="Ensemble">The configured ZooKeeper servers. Empty if the instance uses the embedded store.</param>
public sealed record ZooKeeperReply(
    [property: Required] string State,
    [property: Required, JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? SessionId,
    [property: Required, JsonIgnore(Condition = JsonIgnoreCondition.Never)] long? SessionTimeoutMs,
    [property: Required, JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? Server,
    [property: Required] IReadOnlyList<string> Ensemble
);

/// <summary>The response of a successful health probe.</summary>
/// <param name="Status">`live`, `ready`, or `disk-full` if the instance serves requests but rejects new data.</param>
public sealed record ProbeReply([property: Required] string Status);
