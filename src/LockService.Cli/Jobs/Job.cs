using LockService.Cli.Output;
using LockService.Client.Calls;
using LockService.Client.Leasing;
using LockService.Client.Workers;

namespace LockService.Cli.Jobs;

/// <summary>The user's command, which may run only while a lease is held.</summary>
/// <param name="command">The program and its arguments, which are the last words of this process's command line.</param>
internal sealed class Job(IReadOnlyList<string> command, Lease lease, TimeSpan ttl)
{
    private static readonly TimeSpan s_maxUpdateInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>A stopping consumer returns the message of a cancelled job soon. The job must be gone by then.</summary>
    private static readonly TimeSpan s_killCancelledAfter = QueueConsumer.CancellationTime - TimeSpan.FromSeconds(1);

    internal IReadOnlyList<string> Command => command;

    internal Lease Lease => lease;

    internal TimeSpan Ttl => ttl;

    /// <summary>Environment variables to set in addition to the inherited ones.</summary>
    internal IReadOnlyDictionary<string, string> Environment { get; init; } = new Dictionary<string, string>();

    /// <summary>The job's standard input; null to inherit it.</summary>
    internal ReadOnlyMemory<byte>? Input { get; init; }

    /// <summary>
    /// Whether a termination signal replaces the job's exit code with 128 plus the signal's number. Many programs handle SIGTERM and exit
    /// with 0, which must not mark unfinished work as done.
    /// </summary>
    internal bool FailsIfSignalled { get; init; }

    /// <summary>How many jobs can run at once. Each needs up to two open files, and a quarter of the limit is kept for connections.</summary>
    internal static int MaxConcurrency => OperatingSystem.IsWindows() ? int.MaxValue : int.CreateSaturating(Posix.OpenFiles.Soft / 8 * 3);

    /// <summary>Prints why the guardian could not be started, and returns the result for that case.</summary>
    internal static JobResult GuardianFailed(string reason)
    {
        ErrorOutput.Write($"could not start the guardian process. {reason}");
        return new(JobState.FailedToStart, ExitCodes.Failed);
    }

    /// <summary>Completes a sentence that says why a job had to be stopped.</summary>
    internal static string DescribeStop(JobState state) =>
        state == JobState.BeyondReach ? "but the command could not be stopped, and is still running." : "so the command was stopped.";

    /// <summary>Runs the job until all its processes except daemons have exited, or the lease is lost.</summary>
    /// <param name="signals">Forwards this process's signals to the job; null to forward none.</param>
    internal Task<JobResult> RunAsync(SignalDispatcher? signals)
    {
        if (OperatingSystem.IsWindows())
        {
            return WindowsJob.RunAsync(this, signals);
        }

        return new PosixJob(this, signals).RunAsync();
    }

    /// <summary>Reports the job's deadline regularly, and at once when the lease is lost, until the job has ended.</summary>
    internal async Task TrackDeadlineAsync(Task ended, Action<JobDeadline> report)
    {
        TimeSpan interval = Durations.Min(ttl / 12, s_maxUpdateInterval);
        JobDeadline? cancelled = null;
        Task first;
        do
        {
            bool isHeld = lease.IsHeld;
            var deadline = JobDeadline.Of(lease, ttl);
            if (!isHeld && deadline.TerminateAt > JobDeadline.Now)
            {
                // The lease still has time left, so a stopping consumer has given it up.
                cancelled ??= deadline.Abandoned(s_killCancelledAfter);
            }

            report(cancelled ?? deadline);
            CancellationToken lost = lease.IsHeld ? lease.Lost : CancellationToken.None;
            first = await Task.WhenAny(ended, Task.Delay(interval, TimeProvider.System, lost));
        } while (first != ended);
    }

    /// <summary>Writes <see cref="Input"/> and closes the pipe.</summary>
    internal async Task WriteInputAsync(Stream pipe)
    {
        try
        {
            await using (pipe)
            {
                await pipe.WriteAsync(Input!.Value);
            }
        }
        catch (IOException)
        {
            // The job exited without reading its input, which is allowed.
        }
    }
}
