using LockService.Recipes.Leases.Waiting;
using Xunit;

namespace LockService.Recipes.Tests.Leases.Waiting;

/// <summary>Model-checks <see cref="WaiterStateMachine"/>.</summary>
/// <remarks>
/// The model stands for ZooKeeper, the other instances and the client. The search visits every reachable combination of machine state and
/// model state, so it covers event sequences of any length.
/// </remarks>
public sealed class WaiterStateMachineTests(ITestOutputHelper output)
{
    private delegate WaiterTransition Machine(WaiterState state, WaiterEvent @event, bool isRetryable);

    /// <summary>What ZooKeeper stores for the request.</summary>
    private enum Stored
    {
        Nothing,
        Waiting,
        Paused,
        Holding,
        GivenBack,
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Invariants_hold_for_every_order_of_events(bool hasKey) => Assert.Empty(Explore(WaiterStateMachine.Next, hasKey));

    [Fact]
    public void Model_produces_exactly_the_events_that_the_machine_accepts()
    {
        HashSet<(WaiterState, WaiterEvent)> produced = [];
        WaiterTransition Record(WaiterState state, WaiterEvent @event, bool isRetryable)
        {
            produced.Add((state, @event));
            return WaiterStateMachine.Next(state, @event, isRetryable);
        }

        Explore(Record, hasKey: false);
        Explore(Record, hasKey: true);

        IEnumerable<(WaiterState, WaiterEvent)> accepted =
            from state in Enum.GetValues<WaiterState>()
            from @event in Enum.GetValues<WaiterEvent>()
            where Xunit.Record.Exception(() => WaiterStateMachine.Next(state, @event, default)) is null
            select (state, @event);
        Assert.Equal(accepted.Order(), produced.Order());
    }

    [Theory]
    [InlineData(false, "Queued", "Disconnected", "Done", "Cancelled", "left in the queue")]
    [InlineData(false, "Delivering", "Disconnected", "CleaningUpRetryable", "Cancelled", "neither delivered nor given back")]
    [InlineData(false, "Delivering", "Completed", "CleaningUpAbandoned", "Granted", "delivered and given back")]
    [InlineData(false, "LeavingAfterTimeout", "Granted", "Done", "Rejected", "neither delivered nor given back")]
    [InlineData(true, "Queued", "Draining", "PausingForRetry", "Draining", "reported as not applied")]
    [InlineData(false, "Queued", "Draining", "CleaningUpAbandoned", "Draining", "reported as not applied")]
    [InlineData(false, "LeavingAfterTimeout", "Failed", "CleaningUpAbandoned", "Failure", "reported as not applied")]
    [InlineData(true, "LeavingAfterTimeout", "Failed", "CleaningUpRetryable", "Failure", "reported as not applied")]
    [InlineData(true, "Delivering", "Failed", "CleaningUpAbandoned", "OutcomeUnknown", "a retry may hold")]
    [InlineData(true, "AwaitingRetry", "TimedOut", "CleaningUpRetryable", "Rejected", "second response")]
    [InlineData(false, "PausingForDrain", "Completed", "Done", "Draining", "stays paused")]
    [InlineData(true, "PausingForRetry", "Completed", "PausingForRetry", "None", "cannot finish")]
    public void Search_finds_a_wrong_transition(bool hasKey, string state, string @event, string next, string response, string violation)
    {
        var wrong = new WaiterTransition(Enum.Parse<WaiterState>(next), Enum.Parse<WaiterResponse>(response));
        WaiterTransition Mutant(WaiterState from, WaiterEvent on, bool isRetryable) =>
            from.ToString() == state && on.ToString() == @event ? wrong : WaiterStateMachine.Next(from, on, isRetryable);

        Assert.Contains(Explore(Mutant, hasKey), found => found.Contains(violation, StringComparison.Ordinal));
    }

    /// <summary>Visits every reachable state, and returns the invariant violations, each with a shortest trace that leads to it.</summary>
    private List<string> Explore(Machine machine, bool hasKey)
    {
        var start = new World(WaiterStateMachine.Initial, Stored.Nothing);
        Dictionary<World, string> traces = new() { [start] = "" };
        List<(World From, World To)> edges = [];
        List<string> violations = [];
        Queue<World> open = new([start]);
        while (open.TryDequeue(out World? world))
        {
            violations.AddRange(Violations(world, hasKey).Select(violation => $"{violation}:{traces[world]}"));
            foreach ((string step, World next) in EnvironmentSteps(world).Concat(MachineSteps(machine, world, hasKey)))
            {
                edges.Add((world, next));
                if (traces.TryAdd(next, $"{traces[world]} {step};"))
                {
                    open.Enqueue(next);
                }
            }
        }

        HashSet<World> canFinish = [.. traces.Keys.Where(world => world.State == WaiterState.Done)];
        for (int known = 0; known < canFinish.Count; )
        {
            known = canFinish.Count;
            canFinish.UnionWith([.. edges.Where(edge => canFinish.Contains(edge.To)).Select(edge => edge.From)]);
        }

        violations.AddRange(
            traces.Where(trace => !canFinish.Contains(trace.Key)).Select(trace => $"the waiter cannot finish:{trace.Value}")
        );
        output.WriteLine($"{traces.Count} states, {edges.Count} steps");
        return violations;
    }

    private static IEnumerable<string> Violations(World world, bool hasKey)
    {
        bool isDone = world.State == WaiterState.Done;
        bool isDelivered = world.Response == WaiterResponse.Granted;
        bool mayHaveEffect = isDelivered || world.Response is WaiterResponse.OutcomeUnknown or WaiterResponse.Cancelled;
        (bool IsViolated, string Text)[] invariants =
        [
            (world.HasRespondedTwice, "a second response was sent"),
            (isDone && world.Response == WaiterResponse.None, "no response was sent"),
            (isDone && world.Stored == Stored.Waiting, "the waiter was left in the queue"),
            (
                isDone && world.Stored == Stored.Paused && !(hasKey && world.IsDraining),
                "the waiter stays paused although no retry is expected"
            ),
            (isDelivered && world.Stored == Stored.GivenBack, "the lease was delivered and given back"),
            (isDelivered && world.Stored is not (Stored.Holding or Stored.GivenBack), "a lease was delivered without a grant"),
            (isDone && !hasKey && !isDelivered && world.Stored == Stored.Holding, "the lease was neither delivered nor given back"),
            (hasKey && world.Stored == Stored.GivenBack, "a lease that a retry may hold was given back"),
            (
                world.Response != WaiterResponse.None && world.Stored == Stored.Holding && !mayHaveEffect,
                "a granted lease was reported as not applied"
            ),
        ];
        return invariants.Where(invariant => invariant.IsViolated).Select(invariant => invariant.Text);
    }

    /// <summary>The steps that can occur at any moment without the waiter's state machine receiving an event.</summary>
    private static IEnumerable<(string Step, World Next)> EnvironmentSteps(World world)
    {
        yield return ("shutdown begins", world with { IsDraining = true });
        if (world.Stored == Stored.Waiting)
        {
            yield return ("another instance grants", world with { Stored = Stored.Holding });
        }

        if (world.Stored is Stored.Waiting or Stored.Paused)
        {
            yield return ("a retry or a session expiry removes the waiter", world with { Stored = Stored.Nothing });

            // The instance marks the stored waiter as paused when its client stops responding, and resumes it when the client responds
            // again. Such a "liveness write" can commit at any later time. It never resumes a waiter that has been through PausingForRetry
            // or PausingForDrain (IsDetached), because that waiter's client is gone.
            yield return ("a liveness write pauses", world with { Stored = Stored.Paused });
            if (!world.IsDetached)
            {
                yield return ("a liveness write resumes", world with { Stored = Stored.Waiting });
            }
        }
    }

    private static IEnumerable<(string Step, World Next)> MachineSteps(Machine machine, World world, bool hasKey)
    {
        foreach ((WaiterEvent @event, Stored stored) in Outcomes(world))
        {
            WaiterTransition next = machine(world.State, @event, hasKey);
            bool hasResponded = world.Response != WaiterResponse.None;
            yield return (
                $"{world.State} -> {@event}",
                world with
                {
                    State = next.State,
                    Stored = stored,
                    Response = hasResponded ? world.Response : next.Response,
                    HasRespondedTwice = world.HasRespondedTwice || (hasResponded && next.Response != WaiterResponse.None),
                    IsDetached = world.IsDetached || world.State is WaiterState.PausingForRetry or WaiterState.PausingForDrain,
                }
            );
        }
    }

    /// <summary>The ways in which the operation of the current state can end, and what ZooKeeper stores afterwards.</summary>
    private static IEnumerable<(WaiterEvent Event, Stored Stored)> Outcomes(World world)
    {
        Stored stored = world.Stored;
        bool holds = stored == Stored.Holding;
        bool isQueued = stored is Stored.Waiting or Stored.Paused;
        Stored left = isQueued ? Stored.Nothing : stored;
        Stored paused = isQueued ? Stored.Paused : stored;
        (WaiterEvent, Stored)[] granted = [(WaiterEvent.Granted, Stored.Holding)];
        (WaiterEvent, Stored)[] shared =
        [
            (WaiterEvent.ResyncRequested, stored),
            (WaiterEvent.TimedOut, stored),
            .. When(world.IsDraining, world.State == WaiterState.Queued ? WaiterEvent.Draining : WaiterEvent.Stopping, stored),
            .. When(holds, WaiterEvent.Granted, stored),
            .. When(stored == Stored.Nothing, WaiterEvent.Dropped, stored),
        ];
        return world.State switch
        {
            WaiterState.Joining =>
            [
                .. WithFailures([.. granted, (WaiterEvent.Enqueued, Stored.Waiting)]),
                .. Unchanged(WaiterEvent.Undecided, WaiterEvent.Rejected, WaiterEvent.TooManyWaiters),
                .. Unchanged(WaiterEvent.NotApplied, WaiterEvent.Dropped),
            ],
            WaiterState.Queued =>
            [
                .. shared,
                .. Unchanged(WaiterEvent.Failed, WaiterEvent.Disconnected, WaiterEvent.LivenessChanged, WaiterEvent.CheckDue),
            ],
            WaiterState.LeavingAfterTimeout when !holds => WithFailures([(isQueued ? WaiterEvent.Completed : WaiterEvent.Dropped, left)]),
            WaiterState.PausingForDrain when !holds => WithFailures([(WaiterEvent.Completed, paused)]),
            WaiterState.LeavingAfterTimeout or WaiterState.PausingForDrain => WithFailures(granted),
            WaiterState.Delivering => WithFailures([(WaiterEvent.Completed, stored)]),
            WaiterState.AwaitingRetry => shared,

            // These writes are retried until they succeed.
            WaiterState.PausingForRetry => [(WaiterEvent.Completed, paused)],
            WaiterState.CleaningUpRetryable => [(WaiterEvent.Completed, left)],
            WaiterState.CleaningUpAbandoned => [(WaiterEvent.Completed, holds ? Stored.GivenBack : left)],
            _ => [],
        };

        static (WaiterEvent, Stored)[] When(bool condition, WaiterEvent @event, Stored after) => condition ? [(@event, after)] : [];

        IEnumerable<(WaiterEvent, Stored)> Unchanged(params WaiterEvent[] events) => events.Select(@event => (@event, stored));

        // A write that fails may or may not have been applied.
        IEnumerable<(WaiterEvent, Stored)> WithFailures((WaiterEvent Event, Stored Stored)[] successes) =>
            successes.Concat(
                from after in successes.Select(success => success.Stored).Append(stored)
                from failure in (WaiterEvent[])[WaiterEvent.Failed, WaiterEvent.Disconnected]
                select (failure, after)
            );
    }

    private sealed record World(WaiterState State, Stored Stored)
    {
        internal WaiterResponse Response { get; init; }

        internal bool HasRespondedTwice { get; init; }

        internal bool IsDetached { get; init; }

        internal bool IsDraining { get; init; }
    }
}
