using LockService.Recipes.Semaphores;
using LockService.Testing;
using Xunit;

namespace LockService.Recipes.Tests.Semaphores;

/// <summary>Acquires permits for tests.</summary>
internal static class TestSemaphores
{
    internal static PermitOptions Permits(int permits = 1, int? limit = null, TimeSpan wait = default) =>
        new()
        {
            Owner = "tester",
            Permits = permits,
            Limit = limit,
            Wait = wait,
            Ttl = TimeSpan.FromMinutes(5),
        };

    internal static Task<PermitGrant> GrantedAsync(Task<PermitResult> acquiring) => GrantedAsync(acquiring, Eventually.DefaultDeadline);

    internal static async Task<PermitGrant> GrantedAsync(Task<PermitResult> acquiring, TimeSpan deadline) =>
        Assert.IsType<PermitResult.Granted>(await Eventually.CompletesAsync("the acquire completes", acquiring, deadline)).Grant;
}
