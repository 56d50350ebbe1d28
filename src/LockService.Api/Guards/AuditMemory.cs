namespace LockService.Api.Guards;

/// <summary>
/// The newest lines of the audit, as they were made for the log. To keep one costs a copy; what is in it matters only to those who ask
/// (<see cref="AuditSearch"/>). Each sort of line has a part of its own, so that refusals, which anybody can cause, push out no changes.
/// </summary>
internal sealed class AuditMemory(GuardOptions options)
{
    /// <summary>The part of all that is not changes, for each sort.</summary>
    private const int PartOfOthers = 8;

    private readonly LineRing _changes = new(options.AuditMemoryBytes - (options.AuditMemoryBytes / PartOfOthers * 2));
    private readonly LineRing _refusals = new(options.AuditMemoryBytes / PartOfOthers);
    private readonly LineRing _reads = new(options.AuditMemoryBytes / PartOfOthers);

    /// <summary>Keeps a line, which ends with a line feed, in the place of the oldest ones of its sort.</summary>
    internal void Add(AuditSort sort, ReadOnlySpan<byte> line) =>
        (
            sort switch
            {
                AuditSort.Change => _changes,
                AuditSort.Refusal => _refusals,
                _ => _reads,
            }
        ).Add(line);

    /// <summary>Copies of all whole lines, a text for each sort, with the oldest line first.</summary>
    internal IReadOnlyList<ReadOnlyMemory<byte>> Read() => [_changes.Read(), _refusals.Read(), _reads.Read()];

    /// <summary>So many bytes of the newest lines.</summary>
    private sealed class LineRing(int length)
    {
        private readonly Lock _gate = new();
        private readonly byte[] _ring = new byte[length];
        private int _end;
        private bool _isFull;

        internal void Add(ReadOnlySpan<byte> line)
        {
            lock (_gate)
            {
                int fitting = Math.Min(line.Length, _ring.Length - _end);
                line[..fitting].CopyTo(_ring.AsSpan(_end));
                line[fitting..].CopyTo(_ring);
                _isFull |= _end + line.Length >= _ring.Length;
                _end = (_end + line.Length) % _ring.Length;
            }
        }

        internal ReadOnlyMemory<byte> Read()
        {
            lock (_gate)
            {
                if (!_isFull)
                {
                    return _ring.AsSpan(0, _end).ToArray();
                }

                byte[] all = [.. _ring.AsSpan(_end), .. _ring.AsSpan(0, _end)];
                // Of the oldest line only the end may be left.
                return all.AsMemory(all.AsSpan().IndexOf((byte)'\n') + 1);
            }
        }
    }
}
