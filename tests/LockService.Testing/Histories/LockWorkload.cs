using System.Collections.Immutable;

namespace LockService.Testing.Histories;

/// <summary>The parameters of a <see cref="LockWorkload"/>.</summary>
public sealed record LockLoad
{
    /// <summary>The number of clients that acquire locks. Default 60.</summary>
    public int Workers { get; init; } = 60;

    /// <summary>The number of clients that poll the locks' queues. Default 3.</summary>
    public int Onlookers { get; init; } = 3;

    /// <summary>The delay between those polls, in milliseconds. Default 5.</summary>
    public int LooksEveryMs { get; init; } = 5;

    /// <summary>
    /// Whether the lock is polled after an acquire with an unknown outcome, to see whether that client became a holder. The lease checker
    /// needs this evidence if the store has no transaction log. Default: false.
    /// </summary>
    public bool LooksForUnreceivedLeases { get; init; }

    /// <summary>The number of locks. Default 20.</summary>
    public int Locks { get; init; } = 20;

    /// <summary>The prefix of lock and client names. Default "lock".</summary>
    public string Prefix { get; init; } = "lock";

    /// <summary>The shortest lease, in milliseconds. Default 500.</summary>
    public int ShortestTtlMs { get; init; } = 500;

    /// <summary>The longest lease, in milliseconds. Default 1,500.</summary>
    public int LongestTtlMs { get; init; } = 1_500;

    /// <summary>The percentage of holders that renew a few times. Default 8.</summary>
    public int Renewing { get; init; } = 8;

    /// <summary>The percentage of holders that send two concurrent renewals. Default 5.</summary>
    public int RenewingTwice { get; init; } = 5;

    /// <summary>The percentage of holders that stall until after their lease has expired. Default 6.</summary>
    public int Late { get; init; } = 6;

    /// <summary>The percentage of holders that never release. Default 6.</summary>
    public int Vanishing { get; init; } = 6;
}

/// <summary>
/// Runs well-behaved and misbehaving clients against a few locks. They use both modes, wait or do not, disconnect, retry with an
/// idempotency key, renew concurrently through other instances, let leases expire, and write and release too late. The seed determines
/// their choices but not the timing.
/// </summary>
/// <param name="caller">Sends the requests to the instances.</param>
/// <param name="history">Receives the recorded operations.</param>
/// <param name="load">The size and mix of the workload.</param>
/// <param name="seed">The seed for the clients' random choices.</param>
public sealed class LockWorkload(ServiceCaller caller, LockHistory history, LockLoad load, int seed)
{
    private readonly RecordingClient _client = new(caller, history, $"{load.Prefix}-caller");
    private readonly FencedStore[] _fenced = NewStores(load.Locks, fenced: true);
    private readonly FencedStore[] _unfenced = NewStores(load.Locks, fenced: false);
    private int _done;
    private CancellationToken _giveUp;

    /// <summary>The names of the locks.</summary>
    public IEnumerable<string> Names => Enumerable.Range(0, load.Locks).Select(Name);

    /// <summary>The violations in the fenced stores. Must be empty.</summary>
    public IEnumerable<string> Lost => _fenced.SelectMany(store => store.Violations());

    /// <summary>The violations in the unfenced control stores, which received the same writes.</summary>
    public IEnumerable<string> LostWithoutFence => _unfenced.SelectMany(store => store.Violations());

    /// <summary>The number of writes that the fenced stores acknowledged.</summary>
    public int Acknowledged => _fenced.Sum(store => store.Acknowledged);

    /// <summary>Runs until about <paramref name="operations"/> operations have been issued.</summary>
    public Task RunAsync(int operations) => RunAsync(() => Volatile.Read(ref _done) >= operations);

    /// <summary>Runs until cancelled, and then waits for the outstanding operations.</summary>
    /// <param name="stop">Stops clients from starting new operations.</param>
    /// <param name="giveUp">Stops the retries of outstanding operations, whose outcome then stays unknown.</param>
    public Task RunAsync(CancellationToken stop, CancellationToken giveUp)
    {
        _giveUp = giveUp;
        return RunAsync(() => stop.IsCancellationRequested);
    }

    private async Task RunAsync(Func<bool> isOver)
    {
        using var over = new CancellationTokenSource();
        Task[] onlookers = [.. Enumerable.Range(0, load.Onlookers).Select(i => LookAsync(new Random(seed - 1 - i), over.Token))];
        await Task.WhenAll(Enumerable.Range(0, load.Workers).Select(i => WorkAsync(new Random((seed * load.Workers) + i), isOver)));
        await over.CancelAsync();
        await Task.WhenAll(onlookers);
    }

    private async Task WorkAsync(Random random, Func<bool> isOver)
    {
        var looks = new List<Task>();
        while (!isOver())
        {
            int number = NextLock(random);
            LockOperation grant = await AcquireAsync(random, number);
            if (load.LooksForUnreceivedLeases && grant.Outcome == CallOutcome.Unknown)
            {
                looks.Add(LookForUnreceivedLeaseAsync(grant));
            }

            if (grant.Outcome == CallOutcome.Done)
            {
                await HoldAsync(random, number, grant);
            }
            else if (grant is { HungUp: null, Status: 0 or >= 500 })
            {
                await PauseAsync(Between(random, 50, 250));
            }
        }

        await Task.WhenAll(looks);
    }

    /// <summary>Reads the lock at short intervals for as long as <see cref="LeaseChecker"/> could excuse a lease that nobody received.</summary>
    private async Task LookForUnreceivedLeaseAsync(LockOperation acquire)
    {
        bool hasSeen = true;
        for (int turn = 0; (!hasSeen || history.Now < acquire.Completed + acquire.Ttl) && !_giveUp.IsCancellationRequested; turn++)
        {
            await PauseAsync(TimeSpan.FromMilliseconds(load.ShortestTtlMs / 2));
            hasSeen = await _client.LookAsync(turn, acquire.Lock);
        }
    }

    private async Task<LockOperation> AcquireAsync(Random random, int number)
    {
        TimeSpan wait = random.Next(4) switch
        {
            0 => TimeSpan.Zero,
            1 => Between(random, 20, 500),
            _ => Between(random, 1_000, 5_000),
        };
        var wanted = new LockOperation
        {
            Call = LockCall.Acquire,
            Lock = Name(number),
            Invoked = default,
            Completed = default,
            Outcome = default,
            Shared = random.Next(10) < 3,
            Ttl = Between(random, load.ShortestTtlMs, load.LongestTtlMs),
            Wait = wait,
        };
        Interlocked.Increment(ref _done);
        int instance = random.Next(caller.Count);
        return random.Next(100) switch
        {
            < 10 => await _client.AcquireAsync(instance, wanted, timeout: Between(random, 0, 300)),
            < 13 => await _client.AcquireInsistentlyAsync(instance, wanted, timeout: Between(random, 0, 100), _giveUp),
            _ => await _client.AcquireAsync(instance, wanted, timeout: null),
        };
    }

    private async Task HoldAsync(Random random, int number, LockOperation grant)
    {
        ImmutableList<long>? read = grant.Shared ? null : _fenced[number].Read(grant.Token);
        ImmutableList<long>? readWithoutFence = grant.Shared ? null : _unfenced[number].Read(grant.Token);
        int manner = random.Next(100);
        bool releases = true;
        if ((manner -= load.Renewing) < 0)
        {
            await RenewAtTimesAsync(random, grant);
        }
        else if ((manner -= load.RenewingTwice) < 0)
        {
            await Task.WhenAll(CallAsync(random, LockCall.Renew, grant), CallAsync(random, LockCall.Renew, grant));
        }
        else if ((manner -= load.Late) < 0)
        {
            // Stall long enough for other clients to get the lock and write, even if a busy machine expires the lease late.
            await PauseAsync(grant.Deadline - history.Now + Between(random, 0, 3_000));
        }
        else if ((manner - load.Vanishing) < 0)
        {
            releases = false;
        }
        else
        {
            await PauseAsync(Between(random, 0, 15));
        }

        if (read is not null)
        {
            _fenced[number].Write(grant.Token, read);
        }

        if (readWithoutFence is not null)
        {
            _unfenced[number].Write(grant.Token, readWithoutFence);
        }

        if (releases)
        {
            await CallAsync(random, LockCall.Release, grant);
        }
    }

    private async Task RenewAtTimesAsync(Random random, LockOperation grant)
    {
        for (int i = random.Next(1, 4); i > 0; i--)
        {
            await PauseAsync(grant.Ttl / 3);
            await CallAsync(random, LockCall.Renew, grant);
        }
    }

    private Task<LockOperation> CallAsync(Random random, LockCall call, LockOperation grant)
    {
        Interlocked.Increment(ref _done);
        int instance = random.Next(caller.Count);
        return call == LockCall.Release && random.Next(5) == 0
            ? _client.ReleaseInsistentlyAsync(instance, grant, _giveUp)
            : _client.CallAsync(instance, call, grant);
    }

    private async Task LookAsync(Random random, CancellationToken over)
    {
        while (!over.IsCancellationRequested)
        {
            await _client.LookAsync(random.Next(caller.Count), Name(NextLock(random)));
            await PauseAsync(TimeSpan.FromMilliseconds(load.LooksEveryMs));
        }
    }

    /// <summary>Picks a random lock, with a bias towards low numbers so that some locks are heavily contended.</summary>
    private int NextLock(Random random) => Math.Min(random.Next(load.Locks), random.Next(load.Locks));

    private string Name(int number) => $"{load.Prefix}-{number}";

    private static TimeSpan Between(Random random, int least, int most) => TimeSpan.FromMilliseconds(random.Next(least, most));

    private static Task PauseAsync(TimeSpan time) => time > TimeSpan.Zero ? Task.Delay(time, TimeProvider.System) : Task.CompletedTask;

    private static FencedStore[] NewStores(int count, bool fenced) => [.. Enumerable.Range(0, count).Select(_ => new FencedStore(fenced))];
}
