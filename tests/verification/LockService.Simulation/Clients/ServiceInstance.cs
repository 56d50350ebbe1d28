using LockService.Recipes;
using LockService.Simulation.Machines;
using LockService.Simulation.Network;

namespace LockService.Simulation.Clients;

/// <summary>A simulated instance of the service, running on its own <see cref="Machines.Machine"/>.</summary>
internal sealed class ServiceInstance(Machine machine, CoordinationInstance coordination, IReadOnlyList<SimulatedSession> sessions)
{
    private static readonly TimeSpan s_drainDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_finishing = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_look = TimeSpan.FromMilliseconds(100);

    internal Machine Machine => machine;

    internal CoordinationInstance Coordination => coordination;

    /// <summary>All its ZooKeeper sessions, including ended ones.</summary>
    internal IReadOnlyList<SimulatedSession> Sessions => sessions;

    /// <summary>Whether it accepts new requests.</summary>
    internal bool IsListening { get; private set; } = true;

    /// <summary>Whether its graceful shutdown has begun.</summary>
    internal bool IsShuttingDown { get; private set; }

    /// <summary>The number of requests in flight.</summary>
    internal int Serving { get; set; }

    /// <summary>
    /// Shuts the instance down with the same steps as the real service: drain, stop listening, wait for requests, dispose.
    /// </summary>
    internal async Task ShutDownAsync()
    {
        IsShuttingDown = true;
        coordination.Drain();
        await Task.Delay(s_drainDelay, machine.Clock);
        IsListening = false;
        for (TimeSpan waited = default; Serving > 0 && waited < s_finishing; waited += s_look)
        {
            await Task.Delay(s_look, machine.Clock);
        }

        await coordination.DisposeAsync();
        machine.Kill();
    }
}
