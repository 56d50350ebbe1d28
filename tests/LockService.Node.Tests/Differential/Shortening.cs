using LockService.Node.Tests.Wire;
using LockService.ZooKeeper.Protocol;

namespace LockService.Node.Tests.Differential;

/// <summary>
/// Finds a few requests that make a difference: it leaves out more and more, and repeats the rest each time, below a node of its own and with new clients.
/// </summary>
internal sealed class Shortening(int apachePort, int nodePort, int clients, bool isOld)
{
    private static readonly TimeSpan s_patience = TimeSpan.FromMinutes(2);

    private readonly long _start = TimeProvider.System.GetTimestamp();
    private int _attempts;

    /// <returns>Empty if not even all requests make a difference again.</returns>
    internal IReadOnlyList<Request> Shorten(IReadOnlyList<Request> requests)
    {
        if (!MakeDifference(requests))
        {
            return [];
        }

        for (int size = requests.Count / 2; size > 0; size /= 2)
        {
            for (int at = 0; at < requests.Count && TimeProvider.System.GetElapsedTime(_start) < s_patience; )
            {
                IReadOnlyList<Request> fewer = [.. requests.Take(at), .. requests.Skip(at + size)];
                if (MakeDifference(fewer))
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

    private bool MakeDifference(IEnumerable<Request> requests)
    {
        string root = $"/attempt-{++_attempts}";
        using var duel = new Duel(apachePort, nodePort, clients, isOld);
        duel.Begin();
        duel.Run(requests.Select(request => request.Below(root)).Prepend(new Request(OpCode.Create) { Path = root, Number = 0 }));
        return duel.Difference is not null;
    }
}
