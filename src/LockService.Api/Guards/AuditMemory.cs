namespace LockService.Api.Guards;

/// <summary>
/// Keeps the most recent audit lines in ring buffers. Adding a line is only a copy; lines are parsed when <see cref="AuditSearch"/> needs
/// them. Each category has its own buffer, so that a flood of rejected requests cannot evict the changes.
/// </summary>
internal sealed class AuditMemory(int maxBytes)
{
    /// <summary>Rejections and reads each get one eighth of the memory, and changes get the rest.</summary>
    private const int PartOfOthers = 8;

    private readonly LineRing _changes = new(maxBytes - (maxBytes / PartOfOthers * 2));
    private readonly LineRing _rejections = new(maxBytes / PartOfOthers);
    private readonly LineRing _reads = new(maxBytes / PartOfOthers);

    /// <summary>Adds a newline-terminated line, overwriting the oldest lines of its category.</summary>
    internal void Add(AuditCategory category, ReadOnlySpan<byte> line) =>
        (
            category switch
            {
                AuditCategory.Change => _changes,
                AuditCategory.Rejection => _rejections,
                _ => _reads,
            }
        ).Add(line);

    /// <summary>Returns a copy of each category's complete lines, oldest first.</summary>
    internal IReadOnlyList<ReadOnlyMemory<byte>> Read() => [_changes.Read(), _rejections.Read(), _reads.Read()];

    /// <summary>A ring buffer of lines with a fixed size in bytes.</summary>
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
                // Skip the oldest line, whose beginning may have been overwritten.
                return all.AsMemory(all.AsSpan().IndexOf((byte)'\n') + 1);
            }
        }
    }
}
