using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using LockService.Testing.Histories;
using LockService.Verification.Tests.Faults.Nemeses;

namespace LockService.Verification.Tests.Faults.Workloads;

/// <summary>
/// The workload for <c>once</c> values. The client that is chosen to compute a value (the loader) may be slow, vanish or publish too late.
/// Values are occasionally removed.
/// </summary>
internal sealed class OnceFaultWorkload(ServiceCaller caller, long start, int seed) : IWorkload
{
    private const int Values = 3;
    private const int Workers = 9;

    /// <summary>
    /// The tolerance for when a published value expires. It covers request latency and the differences between the instances' estimates of
    /// the cluster-wide shared clock.
    /// </summary>
    private static readonly TimeSpan s_apart = TimeSpan.FromSeconds(2);

    private readonly Commands _commands = new(caller, "once", start);
    private readonly ConcurrentQueue<LoaderTurn> _turns = new();
    private readonly ConcurrentQueue<ValueRead> _reads = new();
    private readonly ConcurrentQueue<ValueRemoval> _removals = new();

    public string Name => "once";

    public long Operations => caller.Operations;

    public IReadOnlyDictionary<string, int> Unknown => _commands.Unknown;

    public async Task RunAsync(CancellationToken stop)
    {
        using var grace = new GracePeriod(stop);
        await Task.WhenAll(Enumerable.Range(0, Workers).Select(worker => WorkAsync(new Random(seed + worker), stop, grace.Over)));
    }

    /// <summary>Deletes the values, which also ends any remaining loader's lease.</summary>
    public async Task<bool> HasSettledAsync()
    {
        for (int i = 0; i < Values; i++)
        {
            if (
                await caller.SendOnceAsync(0, new ServiceCommand(HttpMethod.Delete, PathOf(i), Body: null))
                is not { Status: HttpStatusCode.NoContent }
            )
            {
                return false;
            }
        }

        return true;
    }

    public IReadOnlyList<CheckReport> Check(FaultTimeline faults) =>
        [
            new OnceChecker([.. _turns], [.. _reads], [.. _removals]).Check(drift: 0, early: s_apart, late: null),
            LockFaultWorkload.Responses(caller),
        ];

    private static string PathOf(int value) => string.Create(CultureInfo.InvariantCulture, $"/v1/once/value-{value}");

    private async Task WorkAsync(Random random, CancellationToken stop, CancellationToken giveUp)
    {
        while (!stop.IsCancellationRequested)
        {
            string path = PathOf(random.Next(Values));
            await (random.Next(40) == 0 ? RemoveAsync(path, random, giveUp) : WantAsync(path, random, giveUp));
            await Task.Delay(TimeSpan.FromMilliseconds(random.Next(100, 600)), TimeProvider.System, CancellationToken.None);
        }
    }

    private async Task WantAsync(string path, Random random, CancellationToken giveUp)
    {
        var wait = TimeSpan.FromMilliseconds(random.Next(4) == 0 ? 0 : random.Next(100, 4_000));
        var command = new ServiceCommand(
            HttpMethod.Post,
            path,
            new { ttlMs = random.Next(500, 3_000), waitMs = (long)wait.TotalMilliseconds }
        );
        TimeSpan invoked = _commands.Now;
        (CallOutcome outcome, Reply? reply) = await _commands.AskAsync(random, command, giveUp, wait, 409, 410, 429);
        if (outcome != CallOutcome.Done)
        {
            return;
        }

        if (reply!.Text("role") == "reader")
        {
            _reads.Enqueue(new ValueRead(path, reply.Text("value"), invoked, _commands.Now));
            return;
        }

        var turn = new LoaderTurn
        {
            Key = path,
            Token = reply.Number("fencingToken"),
            Invoked = invoked,
            Granted = _commands.Now,
            Until = invoked + TimeSpan.FromMilliseconds(reply.Number("waitedMs") + reply.Number("ttlMs")),
        };
        if (random.Next(10) == 0)
        {
            // The loader vanishes.
            _turns.Enqueue(turn);
            return;
        }

        // Some loaders take longer than their lease.
        await Task.Delay(
            TimeSpan.FromMilliseconds(random.Next(random.Next(6) == 0 ? 3_000 : 300)),
            TimeProvider.System,
            CancellationToken.None
        );
        await PublishAsync(turn, reply.Text("leaseId"), random, giveUp);
    }

    private async Task PublishAsync(LoaderTurn turn, string leaseId, Random random, CancellationToken giveUp)
    {
        turn = turn with
        {
            Value = string.Create(CultureInfo.InvariantCulture, $"{turn.Token}"),
            Until = Earlier(turn.Until),
            PublishInvoked = _commands.Now,
            Keep = TimeSpan.FromMilliseconds(random.Next(1, 6_000)),
        };
        var command = new ServiceCommand(
            HttpMethod.Put,
            turn.Key,
            new
            {
                leaseId,
                value = turn.Value,
                ttlMs = (long)turn.Keep.TotalMilliseconds,
            }
        );
        (CallOutcome outcome, _) = await _commands.AskAsync(random, command, giveUp, refusals: 410);
        _turns.Enqueue(turn with { Outcome = outcome, PublishCompleted = _commands.Now });
    }

    private async Task RemoveAsync(string path, Random random, CancellationToken giveUp)
    {
        TimeSpan invoked = _commands.Now;
        (CallOutcome outcome, _) = await _commands.AskAsync(random, new ServiceCommand(HttpMethod.Delete, path, Body: null), giveUp);
        // Treat every failed removal as having an unknown outcome.
        _removals.Enqueue(new ValueRemoval(path, invoked, outcome == CallOutcome.Done ? _commands.Now : null));
    }

    private TimeSpan Earlier(TimeSpan until) => until < _commands.Now ? until : _commands.Now;
}
