namespace LockService.Testing.Histories;

/// <summary>
/// Searches for a linearization of the requests on one key, using the backtracking algorithm of Wing and Gong. A request with an unknown
/// outcome may take effect at any time after it was sent, or never.
/// </summary>
internal sealed class ConfigOrder
{
    /// <summary>The number of versions that the service is guaranteed to retain.</summary>
    private const int KeptVersions = 20;

    /// <summary>The number of search states after which the result is undecided.</summary>
    private const int MostStates = 300_000;

    private readonly ConfigOperation[] _operations;
    private readonly long[] _marks;
    private readonly bool[] _isPlaced;
    private readonly HashSet<(long Placed, State? State)> _seen = [];
    private readonly Dictionary<(State?, int), State> _states = [];

    internal ConfigOrder(ConfigOperation[] operations)
    {
        _operations = [.. operations.OrderBy(operation => operation.Invoked)];
        _isPlaced = new bool[operations.Length];
        var random = new Random(1);
        _marks = [.. operations.Select(_ => random.NextInt64())];
    }

    /// <summary>The largest number of completed requests that any explored order explains.</summary>
    internal int Longest { get; private set; } = -1;

    /// <summary>The earliest-completing request that the longest order could not place.</summary>
    internal ConfigOperation? Obstacle { get; private set; }

    /// <returns>Whether a linearization exists, or null if the search reached its limit.</returns>
    internal bool? Find() => Search(0, 0, 0, null);

    private bool? Search(int from, int answered, long placed, State? state)
    {
        while (from < _operations.Length && _isPlaced[from])
        {
            from++;
        }

        int first = -1;
        for (int i = from; i < _operations.Length && (first < 0 || _operations[i].Invoked <= _operations[first].Completed); i++)
        {
            first = !_isPlaced[i] && !IsOpen(i) && (first < 0 || _operations[i].Completed < _operations[first].Completed) ? i : first;
        }

        if (first < 0)
        {
            return true;
        }

        if (answered > Longest)
        {
            (Longest, Obstacle) = (answered, _operations[first]);
        }

        // Try requests with an unknown outcome last, because most of them were never applied.
        int[] next =
        [
            .. Enumerable
                .Range(from, _operations.Length - from)
                .TakeWhile(i => _operations[i].Invoked <= _operations[first].Completed)
                .Where(i => !_isPlaced[i])
                .OrderBy(IsOpen)
                .ThenBy(i => _operations[i].Completed),
        ];
        foreach (int i in next)
        {
            if (!IsPossible(i, state, out State? after) || !_seen.Add((placed ^ _marks[i], after)))
            {
                continue;
            }

            if (_seen.Count > MostStates)
            {
                return null;
            }

            _isPlaced[i] = true;
            bool? isFound = Search(from, answered + (IsOpen(i) ? 0 : 1), placed ^ _marks[i], after);
            _isPlaced[i] = false;
            if (isFound != false)
            {
                return isFound;
            }
        }

        return false;
    }

    private bool IsOpen(int i) => _operations[i].Outcome == CallOutcome.Unknown;

    private bool IsPossible(int i, State? state, out State? after)
    {
        ConfigOperation asked = _operations[i];
        after = state;
        State? old = state?.Find(asked.KnownVersion);
        bool isEffective = asked.Call switch
        {
            ConfigCall.Read => state is null ? asked.Version == 0 : state.Version == asked.Version && state.Body == asked.Body,
            ConfigCall.Put => true,
            ConfigCall.Create => state is null,
            ConfigCall.Replace => old == state && state?.Body == asked.KnownBody,
            ConfigCall.RollBack => old is not null,
            _ => state is not null,
        };
        if (asked.Outcome == CallOutcome.Rejected)
        {
            return !isEffective || (asked.Call == ConfigCall.RollBack && state!.Version - old!.Version >= KeptVersions);
        }

        if (!isEffective || asked.Call == ConfigCall.Read)
        {
            return isEffective;
        }

        if (asked.Call == ConfigCall.Remove)
        {
            after = null;
            return true;
        }

        if (!_states.TryGetValue((state, i), out after))
        {
            _states.Add(
                (state, i),
                after = new State((state?.Version ?? 0) + 1, asked.Call == ConfigCall.RollBack ? old!.Body : asked.Body, state)
            );
        }

        return asked.Outcome == CallOutcome.Unknown || asked.Version == after.Version;
    }

    /// <summary>One version of the key, linked to its earlier versions.</summary>
    private sealed class State(long version, string body, State? before)
    {
        internal long Version => version;

        internal string Body => body;

        internal State? Find(long wanted)
        {
            State? one = this;
            while (one is not null && one.Version != wanted)
            {
                one = one.Before;
            }

            return one;
        }

        private State? Before => before;
    }
}
