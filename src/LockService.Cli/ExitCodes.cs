namespace LockService.Cli;

/// <summary>The exit codes of <c>lockctl</c> itself. They follow <c>sysexits.h</c>, <c>timeout</c> and the shell.</summary>
internal static class ExitCodes
{
    /// <summary>A consumer's command rejects its message with this code (<c>EX_DATAERR</c>).</summary>
    internal const int BadMessage = 65;

    /// <summary>The resource does not exist (<c>EX_NOINPUT</c>). Retrying will not help.</summary>
    internal const int NotFound = 66;

    /// <summary>The lock is held, the queue is empty or the rate limit is exhausted (<c>EX_TEMPFAIL</c>). Try again later.</summary>
    internal const int TryAgain = 75;

    /// <summary>The lease was lost. If a job was running, it was stopped.</summary>
    internal const int Lost = 124;

    /// <summary>The command line is invalid, or the service rejected the request or was unavailable.</summary>
    internal const int Failed = 125;

    /// <summary>The job's program exists but cannot be executed.</summary>
    internal const int NotExecutable = 126;

    /// <summary>The job's program does not exist.</summary>
    internal const int ProgramNotFound = 127;

    /// <summary>Added to the number of the signal that ended the process.</summary>
    internal const int Signal = 128;
}
