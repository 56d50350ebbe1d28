using LockService.ZooKeeper.Protocol;

namespace LockService.EmbeddedStore.Tests.Differential;

/// <summary>
/// Reduces a sequence of requests on which the two servers differ to a short sequence on which they still differ. It tries removing ranges
/// of requests, starting with half of the sequence and halving the size in each pass. Each attempt replays the remaining requests with new
/// clients under a new root znode, so that earlier attempts do not affect it.
/// </summary>
internal sealed class SequenceShrinker(int apachePort, int storePort, int clients, bool isOld)
{
    private static readonly TimeSpan s_timeLimit = TimeSpan.FromMinutes(2);

    private readonly long _start = TimeProvider.System.GetTimestamp();
    private int _attempts;

    /// <summary>Shrinks the sequence, for at most two minutes.</summary>
    /// <returns>The shortened sequence, or an empty one if the difference cannot be reproduced.</returns>
    internal IReadOnlyList<Request> Shrink(IReadOnlyList<Request> requests)
    {
        if (!ShowsDifference(requests))
        {
            return [];
        }

        for (int size = requests.Count / 2; size > 0; size /= 2)
        {
            for (int at = 0; at < requests.Count && TimeProvider.System.GetElapsedTime(_start) < s_timeLimit; )
            {
                IReadOnlyList<Request> fewer = [.. requests.Take(at), .. requests.Skip(at + size)];
                if (ShowsDifference(fewer))
                {
                    requests = fewer;
                }
                else
                {
                    at += size;
                }
            }
        }

        return requests;
    }

    private bool ShowsDifference(IEnumerable<Request> requests)
    {
        string root = $"/attempt-{++_attempts}";
        using var comparison = new ServerComparison(apachePort, storePort, clients, isOld);
        comparison.Begin();
        comparison.Run(requests.Select(request => request.Below(root)).Prepend(new Request(OpCode.Create) { Path = root, Number = 0 }));
        return comparison.Difference is not null;
    }
}
