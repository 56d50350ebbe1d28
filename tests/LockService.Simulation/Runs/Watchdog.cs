namespace LockService.Simulation.Runs;

/// <summary>
/// Ends the process when a history stands still because code loops without time passing. It has a thread of its own, since the only
/// one for histories is in that loop.
/// </summary>
internal sealed class Watchdog
{
    /// <summary>A history takes a tenth of a second, and more on a machine that is busy with others.</summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromMinutes(2);

    private readonly object _gate = new();
    private int _seed;

    internal Watchdog() => new Thread(Watch) { IsBackground = true, Name = "watchdog" }.Start();

    /// <summary>The next history begins.</summary>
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

            Console.WriteLine($"seed {_seed}: something loops, and no time passes.");
            Environment.Exit(1);
        }
    }
}
