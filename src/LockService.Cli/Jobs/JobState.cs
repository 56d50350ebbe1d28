namespace LockService.Cli.Jobs;

/// <summary>The stages of a job.</summary>
internal enum JobState
{
    /// <summary>The guardian or the command could not be started. The reason has been printed.</summary>
    FailedToStart,

    /// <summary>The guardian is supervising the job. This is never the final state.</summary>
    Running,

    /// <summary>No process of the job is left, except for daemons that may outlive it.</summary>
    Ended,

    /// <summary>The job had to be stopped, but has processes of another user, which are still running.</summary>
    BeyondReach,
}
