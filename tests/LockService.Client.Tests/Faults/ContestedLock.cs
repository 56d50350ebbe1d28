using System.Globalization;
using LockService.Testing;

namespace LockService.Client.Tests.Faults;

/// <summary>One run: a job holds a lock, another one waits for it, and something happens to the command of the first.</summary>
/// <param name="service">The service.</param>
/// <param name="name">The lock.</param>
/// <param name="file">Where both jobs write.</param>
internal sealed class ContestedLock(Uri service, string name, string file) : IAsyncDisposable
{
    internal const int TtlSeconds = 3;

    /// <summary>The exit code that says that the lease was in danger.</summary>
    private const int Ended = 124;

    /// <summary>Writes a line every 20 ms, in a child of the job's own process: ending that one alone would not do.</summary>
    private const string Work = """
        perl -e '
          sub now { open my $up, "<", "/proc/uptime"; (split " ", <$up>)[0] }
          open F, ">>", $ARGV[0];
          my $end = now() + $ARGV[2];
          while ((my $time = now()) < $end) { syswrite F, "$ARGV[1] $time\n"; select undef, undef, undef, 0.02 }
        ' "$0" "$1" "$2" &
        wait
        """;

    private readonly List<Lockctl> _commands = [];
    private int _guardian;

    internal Beats Beats => new(File.ReadAllLines(file));

    /// <summary>Starts the job that will be disturbed, and waits until it works. On a busy machine its lease may be in danger before it could begin.</summary>
    internal async Task StartFirstAsync(double seconds, bool isStubborn)
    {
        Lockctl first = Start("first", seconds, isStubborn);
        _commands.Add(first);
        await Eventually.TrueAsync(
            $"the first job works on {name}",
            () =>
            {
                if (first.HasEnded)
                {
                    _commands[0] = first = Start("first", seconds, isStubborn);
                }

                return File.Exists(file) && new FileInfo(file).Length > 0;
            },
            TimeSpan.FromSeconds(120)
        );
    }

    /// <summary>Starts the job that waits.</summary>
    internal void StartSecond() => _commands.Add(Start("second", 0.3, isStubborn: false));

    /// <summary>Sends a signal to the command of the first job, not to the job.</summary>
    internal Task DisturbAsync(string signal) => _commands[0].SignalAsync(signal);

    /// <summary>Freezes the guardian of the first job: the only child of its command. It goes on when this is disposed, and then ends the job.</summary>
    internal async Task FreezeGuardianAsync()
    {
        string[] children =
        [
            .. Directory.GetDirectories($"/proc/{_commands[0].Id}/task").Select(thread => File.ReadAllText($"{thread}/children")),
        ];
        _guardian = int.Parse(string.Concat(children), CultureInfo.InvariantCulture);
        await Lockctl.SignalAsync(_guardian, "STOP");
    }

    /// <summary>
    /// Waits until the second job has worked. Then the first one must have ended, whatever it was that happened. The second one may have been ended before it could begin,
    /// and is started again then.
    /// </summary>
    /// <returns>What the second command said if it failed.</returns>
    internal async Task<string> EndAsync()
    {
        int exitCode;
        while ((exitCode = await _commands[^1].EndAsync()) == Ended && Beats.Jobs.Count == 1)
        {
            StartSecond();
        }

        return exitCode == 0 ? "" : $"exit code {exitCode}: {await _commands[^1].Errors}";
    }

    public async ValueTask DisposeAsync()
    {
        if (_guardian > 0)
        {
            await Lockctl.SignalAsync(_guardian, "CONT");
        }

        foreach (Lockctl command in _commands)
        {
            await command.DisposeAsync();
        }
    }

    private Lockctl Start(string job, double seconds, bool isStubborn) =>
        Lockctl.Start(
            service,
            "run",
            name,
            "--ttl",
            $"{TtlSeconds}s",
            "--",
            "sh",
            "-c",
            (isStubborn ? "trap '' TERM\n" : "") + Work,
            file,
            job,
            FormattableString.Invariant($"{seconds}")
        );
}
