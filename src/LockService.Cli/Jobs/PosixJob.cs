using System.Collections;
using System.IO.Pipes;
using Microsoft.Win32.SafeHandles;

namespace LockService.Cli.Jobs;

/// <summary>Runs a job on Linux or macOS, in the process group of a <see cref="Guardian"/>.</summary>
internal sealed class PosixJob(Job job)
{
    private const int StandardInput = 0;

    private static readonly Lock s_spawnLock = new();

    /// <summary>This process's environment as <c>NAME=value</c> strings.</summary>
    internal static IEnumerable<string> OwnEnvironment =>
        Environment.GetEnvironmentVariables().Cast<DictionaryEntry>().Select(variable => $"{variable.Key}={variable.Value}");

    internal async Task<int> RunAsync(Signals? signals)
    {
        (int guardian, AnonymousPipeServerStream deadlines, AnonymousPipeServerStream? input) = StartGuardian();
        await using AnonymousPipeServerStream closeDeadlines = deadlines;
        if (input is not null)
        {
            _ = job.WriteInputAsync(input);
        }

        if (guardian < 0)
        {
            throw new InvalidOperationException($"The job's watchdog process could not be started: error {-guardian}.");
        }

        bool hasTerminal = signals is not null && Posix.ForegroundGroup(StandardInput) == Posix.OwnGroup();
        if (hasTerminal)
        {
            Posix.SetForegroundGroup(StandardInput, guardian);
        }

        signals?.ForwardTo(signal => Posix.Signal(-guardian, signal));
        Task<int> ended = Task.Factory.StartNew(
            () => WaitFor(guardian),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );
        await job.TrackDeadlineAsync(ended, deadline =>
        {
            Send(deadlines, deadline);
            if (job.Lease.Remaining <= job.Ttl / 20)
            {
                // The guardian has already killed the job, unless it is frozen.
                Posix.Signal(-guardian, Posix.Kill);
            }
        });

        signals?.ForwardTo(null);
        if (hasTerminal)
        {
            Posix.SetForegroundGroup(StandardInput, Posix.OwnGroup());
        }

        return await ended;
    }

    /// <summary>Sends a deadline, unless the pipe is full: a frozen guardian must not block this process.</summary>
    private static unsafe void Send(AnonymousPipeServerStream pipe, JobDeadline deadline)
    {
        var entry = new Posix.PollEntry { Descriptor = DescriptorOf(pipe.SafePipeHandle), Wanted = Posix.PollWritable };
        if (Posix.Poll(&entry, 1, 0) > 0)
        {
            Posix.Write(entry.Descriptor, &deadline, sizeof(JobDeadline));
        }
    }

    private static int DescriptorOf(SafePipeHandle handle) => (int)handle.DangerousGetHandle();

    /// <returns>The guardian's process id or a negative error number, and the write ends of its pipes.</returns>
    private (int Guardian, AnonymousPipeServerStream Deadlines, AnonymousPipeServerStream? Input) StartGuardian()
    {
        // macOS cannot create a pipe and mark it close-on-exec atomically. Without the lock, a guardian that starts at the same time
        // could inherit a write end, and this guardian would not notice that lockctl has died.
        lock (s_spawnLock)
        {
            var deadlines = new AnonymousPipeServerStream(PipeDirection.Out);
            AnonymousPipeServerStream? input = job.Input is null ? null : new(PipeDirection.Out);
            List<(int From, int To)> descriptors = [(DescriptorOf(deadlines.ClientSafePipeHandle), Guardian.DeadlineDescriptor)];
            if (input is not null)
            {
                descriptors.Add((DescriptorOf(input.ClientSafePipeHandle), StandardInput));
            }

            // An outer lockctl may have set the same variables, and this job must not see its fencing token.
            IEnumerable<string> inherited = OwnEnvironment.Where(variable => !job.Environment.ContainsKey(variable.Split('=')[0]));
            int guardian = Posix.Spawn(
                Environment.ProcessPath!,
                [Guardian.Name, Guardian.Command, job.FailsIfSignalled.ToString(), .. job.Command],
                inherited.Concat(job.Environment.Select(variable => $"{variable.Key}={variable.Value}")),
                ownGroup: true,
                blocked: Signals.Numbers,
                [.. descriptors]
            );
            deadlines.DisposeLocalCopyOfClientHandle();
            input?.DisposeLocalCopyOfClientHandle();
            return (guardian, deadlines, input);
        }
    }

    /// <summary>Waits for the guardian, then kills its process group in case the guardian was killed before it could clean up.</summary>
    private int WaitFor(int guardian)
    {
        ProcessEnd end;
        do
        {
            Posix.Wait(guardian, out end);
        } while (end.IsStopped);

        Posix.Signal(-guardian, Posix.Kill);
        return end.ExitCode == ExitCodes.Signal + Posix.Kill && job.Lease.Remaining <= job.Ttl / 10 ? ExitCodes.Lost : end.ExitCode;
    }
}
