namespace LockService.Benchmarks.Load;

/// <summary>What conversations have done between two moments, and what it cost.</summary>
/// <param name="conversations">The conversations.</param>
/// <param name="serverProcesses">Whose CPU time is measured.</param>
internal sealed class LoadMeter(IReadOnlyList<Conversation> conversations, IReadOnlyList<int> serverProcesses)
{
    internal Moment Now() =>
        new(
            TimeProvider.System.GetTimestamp(),
            conversations.Sum(conversation => conversation.Cycles),
            conversations.Sum(conversation => conversation.Requests),
            conversations.Sum(conversation => conversation.Errors),
            ProcessFigures.CpuTime(serverProcesses),
            Environment.CpuUsage.TotalTime
        );

    internal Figure Between(Moment before, Moment after)
    {
        long requests = Math.Max(1, after.Requests - before.Requests);
        return new Figure
        {
            PerSecond = (after.Cycles - before.Cycles) / TimeProvider.System.GetElapsedTime(before.Timestamp, after.Timestamp).TotalSeconds,
            Errors = after.Errors - before.Errors,
            FirstError = conversations.FirstOrDefault(conversation => conversation.FirstError is not null)?.FirstError,
            ServerMicroseconds = (after.ServerCpu - before.ServerCpu).TotalMicroseconds / requests,
            LoadMicroseconds = (after.LoadCpu - before.LoadCpu).TotalMicroseconds / requests,
        };
    }

    internal sealed record Moment(long Timestamp, long Cycles, long Requests, long Errors, TimeSpan ServerCpu, TimeSpan LoadCpu);
}
