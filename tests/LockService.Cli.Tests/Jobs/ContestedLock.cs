using System.Globalization;
using LockService.Testing;

namespace LockService.Cli.Tests.Jobs;

/// <summary>One trial: a job holds a lock, a second job waits for it, and the first job's <c>lockctl</c> is disturbed.</summary>
/// <param name="service">The service's URL.</param>
/// <param name="name">The lock's name.</param>
/// <param name="file">The file to which both jobs write.</param>
internal sealed class ContestedLock(Uri service, string name, string file) : IAsyncDisposable
{
    internal const int TtlSeconds = 3;

    /// <summary>The exit code for a lost lease.</summary>
    private const int Ended = 124;

    /// <summary>Writes a line every 20 ms from a child process, so that killing only the job's main process is not enough.</summary>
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

    /// <summary>
    /// Starts the first job and waits for its first heartbeat. On a busy machine it can lose its lease before that, and is restarted.
    /// </summary>
    internal async Task StartFirstAsync(double seconds, bool isStubborn)
    {
        Lockctl first = Start("first", seconds, isStubborn);
        _commands.Add(first);
        await Eventually.TrueAsync(
            $"the first job works on {name}",
            () =>
            {
                // In this order: a job that has worked and then ended must not be restarted, or it would seem to overlap with the second.
                bool hasEnded = first.HasEnded;
                bool hasWorked = File.Exists(file) && new FileInfo(file).Length > 0;
                if (hasEnded && !hasWorked)
                {
                    _commands[0] = first = Start("first", seconds, isStubborn);
                }

                return hasWorked;
            },
            TimeSpan.FromSeconds(120)
        );
    }

    /// <summary>Starts the second job, which waits for the lock.</summary>
    internal void StartSecond() => _commands.Add(Start("second", 0.3, isStubborn: false));

    /// <summary>Sends a signal to the first job's <c>lockctl</c>, not to the job.</summary>
    internal Task DisturbAsync(string signal) => _commands[0].SignalAsync(signal);

    /// <summary>
    /// Freezes the first job's guardian. Disposal resumes the guardian, which then kills the job.
    /// </summary>
    internal async Task FreezeGuardianAsync()
    {
        string[] children =
        [
            .. Directory.GetDirectories($"/proc/{_commands[0].Id}/task").Select(thread => File.ReadAllText($"{thread}/children")),
        ];
        string guardian = string.Concat(children)
            .Trim()
            .Split(' ')
            .Single(child => File.ReadAllText($"/proc/{child}/comm") == "job-guardian\n");
        _guardian = int.Parse(guardian, CultureInfo.InvariantCulture);
        await ChildProcess.TrySignalAsync(_guardian, "STOP");
    }

    /// <summary>Waits until the second job has run, and restarts it if it lost its lease before its first heartbeat.</summary>
    /// <returns>The second <c>lockctl</c>'s error output if it failed.</returns>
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
            await ChildProcess.TrySignalAsync(_guardian, "CONT");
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
