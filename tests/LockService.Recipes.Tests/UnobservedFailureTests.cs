using System.Diagnostics;
using LockService.Recipes.Leases;
using LockService.Recipes.Locks;
using LockService.Recipes.Preview.Configuration.Storage;
using LockService.Recipes.Queues;
using LockService.Recipes.Testing;
using LockService.Store;
using LockService.Testing;
using Xunit;
using Xunit.MicrosoftTestingPlatform;
using static LockService.Recipes.Tests.Leases.LockRequests;

namespace LockService.Recipes.Tests;

/// <summary>Tests that no task in the recipes fails unobserved.</summary>
/// <remarks>
/// The runtime reports such failures for the whole process, including calls that other tests have abandoned, so the scenarios run in a
/// process of their own.
/// </remarks>
public sealed class UnobservedFailureTests
{
    private const string Argument = "unobserved-failures";

    [Fact]
    public async Task Lost_replies_shared_dequeues_and_cancellations_leave_no_unobserved_task_exception()
    {
        using Process process = Process.Start(
            new ProcessStartInfo("dotnet", [GetType().Assembly.Location, Argument]) { RedirectStandardError = true }
        )!;
        try
        {
            string errors = await Eventually.CompletesAsync(
                "the process ends",
                process.StandardError.ReadToEndAsync(),
                TimeSpan.FromMinutes(3)
            );
            await process.WaitForExitAsync();
            Assert.True(errors.Length == 0 && process.ExitCode == 0, $"Exit code {process.ExitCode}: {errors}");
        }
        finally
        {
            process.Kill(entireProcessTree: true);
        }
    }

    /// <summary>In the child process, runs the scenarios and prints every unobserved task exception. Otherwise runs the tests.</summary>
    private static async Task<int> Main(string[] arguments)
    {
        if (arguments is not [Argument])
        {
            return await TestPlatformTestFramework.RunAsync(arguments, SelfRegisteredExtensions.AddSelfRegisteredExtensions);
        }

        TaskScheduler.UnobservedTaskException += (task, e) => Console.Error.WriteLine($"{task}: {e.Exception}");
        var zooKeeper = new ZooKeeperFixture();
        await zooKeeper.InitializeAsync();
        await LoseRepliesAsync(zooKeeper);
        await DequeueTogetherAsync(zooKeeper);
        await LeaveAsync(zooKeeper);
        await zooKeeper.DisposeAsync();
        // Yield, so that this method no longer runs on the scenario's call stack. That stack would keep the instances and their tasks
        // alive, and the runtime reports an unobserved exception only when its task is collected.
        await Task.Yield();
        GC.Collect();
        GC.WaitForPendingFinalizers();
        return 0;
    }

    private static async Task LoseRepliesAsync(ZooKeeperFixture zooKeeper)
    {
        await using TestInstances instances = await TestInstances.OnAsync(zooKeeper);
        using var proxy = new ZooKeeperProxy(zooKeeper.Server.Port);
        CoordinationInstance instance = instances.Start(proxy.ConnectString);
        // Wait for the registration, so that the injected faults hit the recipe's requests.
        await Eventually.TrueAsync("the instance is registered", async () => await instances.IsRegisteredAsync(instance));
        LockRecipe other = instances.Start().Locks;
        LeaseGrant held = await TestInstances.GrantedAsync(other.AcquireAsync("report", s_try, default));

        Task sync = proxy.DropNextReply(RequestKind.Sync);
        await instance.Locks.AcquireAsync("report", s_try, default);
        Task create = proxy.DropNextReply(RequestKind.Multi);
        Task<AcquireResult> waiting = instance.Locks.AcquireAsync("report", s_wait, default);
        await Eventually.CompletesAsync("the faults struck", Task.WhenAll(create, sync));
        await instances.WaitForHoldersAndWaitersAsync("report", 2);
        await other.ReleaseAsync("report", held.LeaseId);
        LeaseGrant granted = await TestInstances.GrantedAsync(waiting);
        Task release = proxy.DropNextReply(RequestKind.Multi);
        await instance.Locks.ReleaseAsync("report", granted.LeaseId);
        await Eventually.CompletesAsync("the fault struck", release);
    }

    private static async Task DequeueTogetherAsync(ZooKeeperFixture zooKeeper)
    {
        await using TestInstance one = await TestInstance.StartAsync(zooKeeper);
        await using TestInstance two = await TestInstance.StartAsync(zooKeeper, one.Chroot);
        int together = 0;

        for (int round = 0; round < 50; round++)
        {
            await one.Queues.EnqueueAsync("q", TestMessages.Bodies(1), default);
            await two.Queues.EnqueueAsync("q", TestMessages.Bodies(2), default);
            for (int left = 2; left > 0; )
            {
                IReadOnlyList<LeasedMessage> messages = await one.Queues.DequeueAsync(
                    "q",
                    2,
                    TimeSpan.FromMinutes(1),
                    TimeSpan.FromSeconds(30),
                    default
                );
                left -= messages.Count;
                together += messages.Count == 2 ? 1 : 0;
            }
        }

        Assert.True(together > 0);
    }

    private static async Task LeaveAsync(ZooKeeperFixture zooKeeper)
    {
        await using TestInstance other = await TestInstance.StartAsync(zooKeeper);
        LeaseGrant held = await TestInstances.GrantedAsync(other.Locks.AcquireAsync("report", s_try, default));
        await using TestInstance instance = await TestInstance.StartAsync(zooKeeper, other.Chroot, storeDeadline: TimeSpan.FromSeconds(1));
        instance.Proxy.Refuse();
        instance.Proxy.Cut();

        var left = new CancellationToken(canceled: true);
        await FailsAsync(instance.Locks.GetLeaseAsync(held.LeaseId, left));
        var version = new StoredVersion(1, ConfigBodies.NewName(), 0, "text/plain", default, "me", null, null);
        await FailsAsync(new ConfigBodies(instance.Get<ZnodeStore>(), instance.Options).ReadAsync(version, left));

        // This call's deadline is later than those of all the cancelled calls, so they have ended when it fails.
        await Assert.ThrowsAsync<StoreUnavailableException>(() => instance.Locks.GetLeaseAsync(held.LeaseId, default));

        // If the process was paused, the deadline may pass before the cancellation is noticed.
        static async Task FailsAsync(Task call) =>
            Assert.True(await Record.ExceptionAsync(() => call) is OperationCanceledException or StoreUnavailableException);
    }
}
