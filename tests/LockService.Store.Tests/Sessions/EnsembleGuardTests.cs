using LockService.Recipes;
using LockService.Recipes.Counters;
using LockService.Recipes.Leases;
using LockService.Recipes.Testing;
using LockService.Store.Sessions;
using LockService.Testing;
using LockService.ZooKeeper;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Xunit;

namespace LockService.Store.Tests.Sessions;

/// <summary>
/// Tests that <see cref="EnsembleGuard"/> lets an instance use only the servers of one ensemble, including members that were added later.
/// </summary>
public sealed class EnsembleGuardTests : IAsyncLifetime
{
    private static readonly AcquireOptions s_try = new() { Owner = "me" };

    private readonly InMemoryTestServer _one = new();
    private readonly InMemoryTestServer _other = new();
    private readonly FakeLogCollector _log = new();
    private readonly List<CoordinationInstance> _started = [];

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_started.Select(instance => instance.DisposeAsync().AsTask()));
        await _one.DisposeAsync();
        await _other.DisposeAsync();
    }

    [Fact]
    public async Task Two_standalone_servers_are_refused_and_the_conflict_is_logged_once()
    {
        using var proxy = new ZooKeeperProxy(_other.Port);
        CoordinationInstance instance = Start($"{_one.ConnectString},{proxy.ConnectString}", options =>
            options with
            {
                StoreDeadline = TimeSpan.FromMilliseconds(200),
            }
        );

        await IsRefusingAsync(instance);
        await Assert.ThrowsAsync<StoreUnavailableException>(() => instance.Locks.AcquireAsync("l", s_try, default));

        await Eventually.TrueAsync("the conflict is logged", () => _log.GetSnapshot().Any(IsErrorOtherThanOutage));
        string error = Assert.Single(_log.GetSnapshot(), IsErrorOtherThanOutage).Message;
        Assert.Contains(_one.ConnectString, error, StringComparison.Ordinal);
        Assert.Contains(proxy.ConnectString, error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Several_addresses_of_one_server_are_served_although_one_is_down()
    {
        using var proxy = new ZooKeeperProxy(_one.Port);
        CoordinationInstance instance = Start(
            $"{_one.ConnectString},localhost:{_one.Port},{proxy.ConnectString},127.0.0.1:{FreePort.Next()}"
        );

        await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("l", s_try, default));

        Assert.DoesNotContain(_log.GetSnapshot(), IsErrorOtherThanOutage);
    }

    [Fact]
    public async Task Address_that_becomes_foreign_stops_the_instance_until_it_is_a_member_again()
    {
        using var proxy = new ZooKeeperProxy(_other.Port);
        proxy.Refuse();
        CoordinationInstance instance = Start($"{_one.ConnectString},{proxy.ConnectString}");
        LeaseGrant grant = await TestInstances.GrantedAsync(
            instance.Locks.AcquireAsync("l", s_try with { Ttl = TimeSpan.FromMinutes(5) }, default)
        );

        proxy.Admit();
        await IsRefusingAsync(instance);

        // A foreign server that stops responding may still serve other instances.
        proxy.Refuse();
        int attempts = proxy.Accepted;
        await Eventually.TrueAsync("further checks have run", () => proxy.Accepted > attempts + 4);
        Assert.False(instance.Status.Connected);

        proxy.Retarget(_one.Port);
        proxy.Admit();
        Assert.NotNull(await instance.Locks.RenewAsync("l", grant.LeaseId, null, default(CancellationToken)));
    }

    [Fact]
    public async Task Instance_does_not_fail_over_to_a_foreign_server_that_was_down_before()
    {
        using var first = new ZooKeeperProxy(_one.Port);
        using var second = new ZooKeeperProxy(_other.Port);
        second.Refuse();
        CoordinationInstance instance = Start($"{first.ConnectString},{second.ConnectString}", options =>
            options with
            {
                EnsembleCheckInterval = TimeSpan.FromHours(1),
            }
        );
        await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("l", s_try, default));

        // A server accepts a client only if its zxid is at least as high as the last that the client has seen.
        await using var busy = new ZooKeeperClient(new ZooKeeperOptions { Servers = ConnectString.Parse(_other.ConnectString) });
        await busy.CreateAsync("/busy");
        await Task.WhenAll(Enumerable.Range(0, 1000).Select(_ => busy.SetDataAsync("/busy", default, -1)));
        first.Refuse();
        first.Cut();
        second.Admit();

        await IsRefusingAsync(instance);
    }

    [Fact]
    [Trait("Category", "Integration")]
    public async Task Instance_follows_a_reconfiguration_and_refuses_an_ensemble_mixed_with_another_server()
    {
        await using ZooKeeperEnsemble ensemble = await ZooKeeperEnsemble.StartNewAsync();
        await using ZooKeeperServer standalone = await ZooKeeperServer.StartNewAsync();
        ZooKeeperServer leader = await ensemble.LeaderAsync();
        ZooKeeperServer retired = (await ensemble.FollowersAsync())[0];
        TimeSpan interval = TimeSpan.FromHours(1);
        CoordinationInstance mixed = Start($"{ensemble.ConnectString},{standalone.ConnectString}", options =>
            options with
            {
                Root = "/mixed",
            }
        );
        await IsRefusingAsync(mixed);
        await mixed.DisposeAsync();

        CoordinationInstance following = Start(retired.ConnectString, options => options with { EnsembleCheckInterval = interval });
        CoordinationInstance fixedList = Start(retired.ConnectString, options => options with { FollowsReconfiguration = false });
        await following.Counters.IncrementAsync("c", new IncrementOptions(), default);
        await fixedList.Counters.IncrementAsync("c", new IncrementOptions(), default);
        Assert.Equal([retired.ConnectString], fixedList.Status.Ensemble.Select(server => server.Address));
        await fixedList.DisposeAsync();

        await using var admin = new ZooKeeperClient(
            new ZooKeeperOptions
            {
                Servers = ConnectString.Parse(leader.ConnectString),
                Credentials = new CredentialOptions { Digest = [ZooKeeperEnsemble.Super], AllowPasswordsWithoutTls = true },
            }
        );
        await admin.ReconfigureAsync([], [ensemble.Servers.ToList().IndexOf(retired) + 1]);
        await retired.StopAsync();
        Assert.Equal(2, (await following.Counters.GetAsync("c", default))!.Value);

        // An observer can join before it runs. Only the watch can report it, and the next session must know it too.
        string added = $"127.0.0.1:{FreePort.Next()}";
        await admin.ReconfigureAsync([$"server.9=127.0.0.1:{FreePort.Next()}:{FreePort.Next()}:observer;{added}"], []);
        await Eventually.TrueAsync("the new server is known", () => following.Status.Ensemble.Any(server => server.Address == added));
        await leader.KillSessionAsync(following.Get<SessionManager>().Current);
        Assert.Equal(2, (await following.Counters.GetAsync("c", default))!.Value);
    }

    [Fact]
    public async Task New_session_is_not_used_before_the_other_addresses_are_checked()
    {
        using var proxy = new ZooKeeperProxy(_other.Port);
        proxy.Refuse();
        CoordinationInstance instance = Start($"{_one.ConnectString},{proxy.ConnectString}", options =>
            options with
            {
                EnsembleCheckInterval = TimeSpan.FromHours(1),
                // Disposal waits this long for a background write that the end of the session has interrupted.
                StoreDeadline = TimeSpan.FromSeconds(1),
            }
        );
        SessionManager sessions = instance.Get<SessionManager>();
        ZooKeeperClient first = await sessions.WaitForClientAsync(default);

        proxy.Admit();
        await first.DisposeAsync();
        Task<ZooKeeperClient> next = sessions.WaitForClientAsync(default);

        await IsRefusingAsync(instance);
        Assert.False(next.IsCompleted);
    }

    [Fact]
    [Trait("Category", "Integration")]
    public async Task Session_does_not_move_to_a_former_member_that_runs_alone()
    {
        await using ZooKeeperEnsemble ensemble = await ZooKeeperEnsemble.StartNewAsync();
        ZooKeeperServer former = (await ensemble.FollowersAsync())[0];
        using var toLeader = new Link((await ensemble.LeaderAsync()).Port);
        using var toFormer = new Link(former.Port);
        toFormer.Refuse();
        CoordinationInstance instance = Start($"127.0.0.1:{toLeader.Port},127.0.0.1:{toFormer.Port}", options =>
            options with
            {
                EnsembleCheckInterval = TimeSpan.FromHours(1),
                FollowsReconfiguration = false,
                SessionTimeout = TimeSpan.FromSeconds(60),
            }
        );
        await instance.Counters.IncrementAsync("c", new IncrementOptions(), default);
        await former.RestartStandaloneAsync();
        await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("l", s_try with { Ttl = TimeSpan.FromMinutes(5) }, default));

        // The former member knows the session, and resumes it once its zxid has passed the last that the client has seen.
        await using var busy = new ZooKeeperClient(new ZooKeeperOptions { Servers = ConnectString.Parse(former.ConnectString) });
        await busy.CreateAsync("/busy");
        await Task.WhenAll(Enumerable.Range(0, 1000).Select(_ => busy.SetDataAsync("/busy", default, -1)));
        ZooKeeperClient client = instance.Get<SessionManager>().Current;
        SessionStatus status = client.Status;
        toLeader.Refuse();
        toLeader.Cut();
        toFormer.Admit();

        while (status.Failure?.Contains("without its ensemble", StringComparison.Ordinal) != true)
        {
            status = await Eventually.CompletesAsync("the next connection attempt ends", status.Next);
            Assert.Equal(SessionState.Connecting, status.State);
        }

        toFormer.Refuse();
        toLeader.Admit();
        Assert.Single((await instance.Locks.GetAsync("l", default)).Holders);
    }

    /// <summary>A slow start is logged as an outage.</summary>
    private static bool IsErrorOtherThanOutage(FakeLogRecord line) =>
        line.Level == LogLevel.Error && line.Category != typeof(OutageLogger).FullName;

    private static async Task IsRefusingAsync(CoordinationInstance instance)
    {
        await Eventually.TrueAsync("the instance refuses to serve", () => instance.Refusal is not null);
        Assert.Contains("do not belong to one ensemble", instance.Refusal?.Cause, StringComparison.Ordinal);
        Assert.False(instance.Status.Connected);
    }

    private CoordinationInstance Start(string servers, Func<CoordinationOptions, CoordinationOptions>? change = null)
    {
        var options = new CoordinationOptions
        {
            ZooKeeper = ConnectString.Parse(servers),
            SessionTimeout = TestTimeouts.Session,
            StoreDeadline = TimeSpan.FromSeconds(40),
            EnsembleCheckInterval = TimeSpan.FromMilliseconds(50),
        };
        var instance = new CoordinationInstance(change?.Invoke(options) ?? options, TimeProvider.System, _log.NewFactory());
        _started.Add(instance);
        return instance;
    }
}
