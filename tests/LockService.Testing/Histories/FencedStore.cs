using System.Collections.Immutable;

namespace LockService.Testing.Histories;

/// <summary>
/// Simulates storage that is protected by fencing tokens. Each lock holder reads a list and writes it back with its token appended.
/// </summary>
/// <remarks>
/// With fencing, the store rejects any token below the highest it has seen, so a stalled holder cannot overwrite newer data. An unfenced
/// store serves as a control: it shows that the workload does cause lost updates.
/// </remarks>
public sealed class FencedStore(bool fenced)
{
    private readonly Lock _gate = new();
    private readonly List<long> _acknowledged = [];
    private ImmutableList<long> _list = [];
    private long _highest;

    /// <summary>The number of acknowledged writes.</summary>
    public int Acknowledged
    {
        get
        {
            lock (_gate)
            {
                return _acknowledged.Count;
            }
        }
    }

    /// <summary>Reads the list, or returns null if the token is stale.</summary>
    public ImmutableList<long>? Read(long token)
    {
        lock (_gate)
        {
            return Admits(token) ? _list : null;
        }
    }

    /// <summary>Replaces the list with <paramref name="read"/> plus the token.</summary>
    /// <returns>False if the token is stale.</returns>
    public bool Write(long token, ImmutableList<long> read)
    {
        ArgumentNullException.ThrowIfNull(read);
        lock (_gate)
        {
            if (!Admits(token))
            {
                return false;
            }

            _list = read.Add(token);
            _acknowledged.Add(token);
            return true;
        }
    }

    /// <summary>Reports lost updates, and tokens that were written out of order.</summary>
    public IReadOnlyList<string> Violations()
    {
        lock (_gate)
        {
            return
            [
                .. _acknowledged.Except(_list).Select(token => $"The acknowledged write with token {token} is lost."),
                .. _list
                    .Zip(_list.Skip(1))
                    .Where(pair => pair.First >= pair.Second)
                    .Select(pair => $"Token {pair.Second} was written after {pair.First}."),
            ];
        }
    }

    private bool Admits(long token)
    {
        if (fenced && token < _highest)
        {
            return false;
        }

        _highest = Math.Max(_highest, token);
        return true;
    }
}
