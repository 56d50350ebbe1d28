using LockService.Simulation.Clients;
using LockService.Simulation.Network;

namespace LockService.Simulation.Faults;

/// <summary>
/// Injects the faults of one simulated run (a <see cref="History"/>), at moments when a ZooKeeper request or reply is in transit.
/// </summary>
/// <remarks>
/// Each run enables a random subset of the fault kinds and a random fault rate (swarm testing). A run with few kinds explores their
/// consequences more deeply than a run with all of them.
/// </remarks>
internal sealed class FaultPlan
{
    /// <summary>
    /// The approximate number of points in a run at which a fault can be injected. The probability of a fault at each point is the desired
    /// number of faults divided by this number.
    /// </summary>
    private const double Moments = 3_000;

    private const double LeastMs = 1;
    private const double MostMs = 12_000;

    private readonly Cluster _cluster;
    private readonly Random _random;
    private readonly FaultKind[] _kinds;
    private readonly double _chance;
    private readonly int _most;
    private readonly double _lostCalls;
    private bool _isOver;

    internal FaultPlan(Cluster cluster)
    {
        (_cluster, _random) = (cluster, cluster.Random);
        int most = _random.Next(5) switch
        {
            0 => 0,
            1 => 2,
            2 => 5,
            3 => 15,
            _ => 40,
        };
        _kinds = [.. Enum.GetValues<FaultKind>().Where(_ => _random.Next(3) == 0)];
        _chance = _kinds.Length == 0 ? 0 : most / Moments;
        // Cap the total number of faults. Faults cause retries, and the extra traffic would attract yet more faults.
        _most = 2 * most;
        _lostCalls = most > 0 && _kinds.Contains(FaultKind.CallsLost) ? 0.02 * most : 0;
        _kinds = [.. _kinds.Except([FaultKind.CallsLost])];
        cluster.Moment = MaybeInject;
        cluster.Server.Fate = FateOfWrite;
        cluster.Caller.Fate = FateOfCall;
    }

    internal FaultTimes Times { get; } = new();

    private TimeSpan Now => new(_cluster.Scheduler.Now);

    /// <summary>Stops injecting faults. Active faults end on their own by <see cref="FaultTimes.Settled"/>.</summary>
    internal void End() => _isOver = true;

    private bool Strikes(double chance) => !_isOver && chance > 0 && Times.Count < _most && _random.NextDouble() < chance;

    private void MaybeInject(SimulatedSession session, bool hasSent)
    {
        if (_kinds.Length == 0 || !Strikes(_chance))
        {
            return;
        }

        FaultKind kind = _kinds[_random.Next(_kinds.Length)];
        if (hasSent)
        {
            // This callback runs inside the instance's send call, which must finish first. Schedule the fault as a separate event at the
            // same virtual time, so that it still strikes before the data arrives.
            _cluster.Scheduler.At(_cluster.Scheduler.Now, () => Strike(kind, session));
        }
        else
        {
            Strike(kind, session);
        }
    }

    private WriteFate FateOfWrite()
    {
        if (!_kinds.Contains(FaultKind.ServerDies) || !Strikes(_chance))
        {
            return WriteFate.Answered;
        }

        WriteFate fate = _random.Next(2) == 0 ? WriteFate.Lost : WriteFate.Unanswered;
        StartServerLater($"ZooKeeper dies, its last write is {fate}");
        return fate;
    }

    private CallFate FateOfCall() => Strikes(_lostCalls) ? (CallFate)_random.Next(1, 4) : CallFate.Answered;

    private void Strike(FaultKind kind, SimulatedSession session)
    {
        TimeSpan time = TimeSpan.FromMilliseconds(LeastMs * Math.Exp(_random.NextDouble() * Math.Log(MostMs / LeastMs)));
        int place = Array.FindIndex(_cluster.Instances, instance => instance.Sessions.Contains(session));
        if (place < 0 || (session.Connection is not { } connection))
        {
            return;
        }

        ServiceInstance instance = _cluster.Instances[place];
        switch (kind)
        {
            case FaultKind.RequestLost or FaultKind.ResponseLost:
                Note(kind, place, TimeSpan.Zero);
                connection.Break(loses: kind == FaultKind.RequestLost);
                break;
            case FaultKind.RequestsHeld or FaultKind.ResponsesHeld or FaultKind.Silence:
                Note(kind, place, time);
                if (kind != FaultKind.ResponsesHeld)
                {
                    connection.ToServer.Hold(time);
                }

                if (kind != FaultKind.RequestsHeld)
                {
                    connection.ToClient.Hold(time);
                }

                break;
            case FaultKind.Freeze when instance.Machine.IsRunning:
                Note(kind, place, time);
                instance.Machine.Pause();
                _cluster.Scheduler.After(time, instance.Machine.Resume);
                break;
            case FaultKind.Kill when instance.Machine.IsAlive:
                // Record the fault as lasting one session timeout longer. Other instances drop the killed instance's waiters, and take over
                // the expiry of its leases, only after its ZooKeeper session has expired.
                Note(kind, place, time + _cluster.Options.SessionTimeout);
                instance.Machine.Kill();
                _cluster.Scheduler.After(time, () => _cluster.Start(place));
                break;
            case FaultKind.ShutDown when instance is { Machine.IsAlive: true, IsShuttingDown: false }:
                Note(kind, place, time + TimeSpan.FromSeconds(10));
                _ = ShutDownAsync(instance);
                _cluster.Scheduler.After(time, () => _cluster.Start(place));
                break;
            case FaultKind.Expiry:
                Note(kind, place, TimeSpan.Zero);
                _cluster.Server.Expire(session.Identity);
                break;
            case FaultKind.ServerDies when _cluster.Server.IsUp:
                StartServerLater("ZooKeeper dies");
                _cluster.Server.Crash();
                break;
            case FaultKind.SlowDisk:
                Note(kind, place, time);
                _cluster.SlowDisk = TimeSpan.FromMilliseconds(_random.Next(1, 1_000));
                _cluster.Scheduler.After(time, () => _cluster.SlowDisk = TimeSpan.Zero);
                break;
            case FaultKind.SlowFollower:
                var behind = TimeSpan.FromMilliseconds(_random.Next(1, 3_000));
                Note(kind, place, time + behind);
                _cluster.SlowFollower = behind;
                _cluster.Scheduler.After(time, () => _cluster.SlowFollower = TimeSpan.Zero);
                break;
            case FaultKind.SlowNetwork:
                Note(kind, place, time);
                _cluster.SlowNetwork = TimeSpan.FromMilliseconds(_random.Next(1, 500));
                _cluster.Scheduler.After(time, () => _cluster.SlowNetwork = TimeSpan.Zero);
                break;
        }
    }

    private void StartServerLater(string what)
    {
        TimeSpan time = TimeSpan.FromMilliseconds(_random.Next(1, 3_000));
        Note(FaultKind.ServerDies, -1, time, what);
        _cluster.Scheduler.After(time, _cluster.Server.Start);
    }

    private async Task ShutDownAsync(ServiceInstance instance)
    {
        try
        {
            await instance.ShutDownAsync();
        }
        catch (Exception e)
        {
            _cluster.Caller.Report($"An instance could not be shut down: {e}");
        }
    }

    /// <summary>
    /// Records a fault and the time by which the service must have recovered: the fault's end, plus two thirds of the session timeout to
    /// detect a dead connection, plus a few seconds to reconnect.
    /// </summary>
    private void Note(FaultKind kind, int place, TimeSpan lasts, string? what = null)
    {
        _cluster.Tell("fault", what ?? $"{kind} at {place} for {lasts.TotalMilliseconds} ms");
        Times.Add(Now, Now + lasts, Now + lasts + (_cluster.Options.SessionTimeout * 2 / 3) + TimeSpan.FromSeconds(4));
    }
}
