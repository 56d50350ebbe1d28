using System.Text.Json;
using LockService.Client.Calls;
using LockService.Client.Leasing;
using Microsoft.Extensions.Logging;

namespace LockService.Client;

/// <summary>The connection and the settings that the parts of one <see cref="LockServiceClient"/> share. A test double has none.</summary>
internal sealed record ClientContext(
    ServiceCaller Calls,
    LeaseService Leases,
    EventStream Events,
    TimeProvider Clock,
    ILogger Logger,
    string Owner,
    JsonSerializerOptions Json
);
