namespace LockService.Simulation.Runs;

/// <summary>
/// Exits the process if a history hangs in a loop that never yields to virtual time. It needs its own thread, because that loop occupies
/// the only thread-pool thread.
/// </summary>
internal sealed class Watchdog
{
    /// <summary>The real-time limit for one history. A history normally takes about 0.1 s; the rest is slack for a busy machine.</summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromMinutes(2);

    private readonly object _gate = new();
    private int _seed;

    internal Watchdog() => new Thread(Watch) { IsBackground = true, Name = "watchdog" }.Start();

    /// <summary>Restarts the timeout for the next history.</summary>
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
            while (Monitor.Wait(_gate, s_patience)) { }

            Console.WriteLine($"seed {_seed}: endless loop without virtual time passing.");
            Environment.Exit(1);
        }
    }
}
