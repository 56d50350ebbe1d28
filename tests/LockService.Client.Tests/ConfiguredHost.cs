using LockService.TestHost;
using LockService.Testing;

namespace LockService.Client.Tests;

/// <summary>A service for one test that needs settings of its own.</summary>
internal sealed class ConfiguredHost(Dictionary<string, string?> settings) : LockServiceTestHost(WithDefaults(settings))
{
    /// <summary>Adds a store deadline that outlasts a stall of the machine, unless the settings have one.</summary>
    internal static Dictionary<string, string?> WithDefaults(Dictionary<string, string?> settings)
    {
        var all = new Dictionary<string, string?>(settings);
        all.TryAdd("LockService:StoreDeadlineMs", TestService.PatientStoreDeadlineMs);
        return all;
    }
}
