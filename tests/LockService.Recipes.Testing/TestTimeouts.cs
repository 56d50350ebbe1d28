namespace LockService.Recipes.Testing;

/// <summary>Timeouts that outlast a stall of the machine, for tests in real time that are not about a timeout.</summary>
internal static class TestTimeouts
{
    internal static readonly TimeSpan StoreDeadline = TimeSpan.FromSeconds(20);

    /// <summary>An idle client may drop its connection after a stall of a third of this time.</summary>
    internal static readonly TimeSpan Session = TimeSpan.FromSeconds(30);
}
