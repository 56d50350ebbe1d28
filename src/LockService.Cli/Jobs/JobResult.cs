namespace LockService.Cli.Jobs;

/// <summary>What became of a job. The exit code alone is ambiguous, because a job can exit with any of <see cref="ExitCodes"/> itself.</summary>
/// <param name="State">How far the job got.</param>
/// <param name="ExitCode">The job's exit code, or one of <see cref="ExitCodes"/>.</param>
internal readonly record struct JobResult(JobState State, int ExitCode);
