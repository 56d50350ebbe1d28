namespace LockService.Cli.Jobs;

/// <summary>What a guardian sends to <c>lockctl</c>: before and after it starts the job, when less of the job remains, and before it exits.</summary>
/// <param name="Result">The state of the job.</param>
/// <param name="TerminationSignal">The last termination signal that the guardian has received; 0 if none.</param>
/// <param name="MainProcess">The id of the command's own process; 0 unless it is running.</param>
/// <param name="Remaining">Which of the job's processes are still running.</param>
internal readonly record struct GuardianReport(JobResult Result, int TerminationSignal, int MainProcess, RemainingProcesses Remaining);

/// <summary>Which of a job's processes are still running, in the order in which a job ends.</summary>
internal enum RemainingProcesses
{
    /// <summary>The command's own process, and possibly others.</summary>
    Main,

    /// <summary>Background work that has outlasted the main process in the job's session, and possibly daemons.</summary>
    Leftovers,

    /// <summary>Only processes that have left the job's session, such as <c>gpg-agent</c>. Other jobs may be using them.</summary>
    Daemons,

    None,
}
