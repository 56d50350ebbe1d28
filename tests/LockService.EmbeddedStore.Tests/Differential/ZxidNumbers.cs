namespace LockService.EmbeddedStore.Tests.Differential;

/// <summary>
/// Maps a server's zxids to consecutive numbers from 0. This hides the first zxid and the gap after a restart, which differ by server.
/// </summary>
internal sealed class ZxidNumbers
{
    private readonly List<(long Zxid, long Number)> _starts = [];

    /// <summary>The number of the latest known transaction.</summary>
    internal long Last { get; private set; }

    /// <summary>Assigns the next number to this zxid, at the start or after a restart.</summary>
    internal void Continue(long zxid)
    {
        Last = _starts.Count == 0 ? 0 : Last + 1;
        _starts.Add((zxid, Last));
    }

    internal void Add(long zxid) => Last = Math.Max(Last, NumberOf(zxid));

    internal long NumberOf(long zxid)
    {
        (long start, long number) = _starts.FindLast(start => start.Zxid <= zxid);
        return number + zxid - start;
    }

    internal long ZxidOf(long number)
    {
        (long zxid, long start) = _starts.FindLast(start => start.Number <= number);
        return zxid + number - start;
    }
}
