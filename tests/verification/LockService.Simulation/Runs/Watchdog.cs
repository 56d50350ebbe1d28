namespace LockService.Simulation.Runs;

/// <summary>
/// Exits the process if a simulated run hangs in a loop that never lets virtual time advance. The watchdog needs its own thread, because
/// such a loop occupies the only thread-pool thread.
/// </summary>
internal sealed class Watchdog
{
    /// <summary>
    /// The real-time limit for one simulated run. A run normally takes about 0.1 s; the rest is slack for a busy machine.
    /// </summary>
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(2);

    private readonly object _gate = new();
    private int _seed;

    internal Watchdog() => new Thread(Watch) { IsBackground = true, Name = "watchdog" }.Start();

    /// <summary>Restarts the timeout at the start of a simulated run.</summary>
    internal void Begin(int seed)
    {
        lock (_gate)
        {
            _seed = seed;
            Monitor.Pulse(_gate);
        }
    }

    private void Watch()
    {
        lock (_gate)
        {
            while (Monitor.Wait(_gate, s_timeout)) { }

            Console.WriteLine($"seed {_seed}: endless loop without virtual time passing.");
            Environment.Exit(1);
        }
    }
}
