using System.Buffers;
using System.Buffers.Binary;
using LockService.ZooKeeper.Protocol;

namespace LockService.EmbeddedStore.Connections;

/// <summary>Splits the byte stream of one client into length-prefixed frames. Not thread-safe.</summary>
internal sealed class FrameBuffer
{
    /// <summary>ZooKeeper's default of <c>jute.maxbuffer</c>.</summary>
    internal const int MaxFrame = 1_048_575;

    private const int InitialSize = 16 * 1024;
    private byte[] _buffer = ArrayPool<byte>.Shared.Rent(InitialSize);
    private int _length;

    /// <summary>The offset of the first incomplete frame.</summary>
    private int _completeLength;

    /// <summary>Returns free space of at least one byte. Fill it, then call <see cref="Advance"/>.</summary>
    internal Memory<byte> GetFreeSpace()
    {
        if (_length == _buffer.Length)
        {
            MoveTo(ArrayPool<byte>.Shared.Rent(_buffer.Length * 2), 0);
        }

        return _buffer.AsMemory(_length);
    }

    /// <summary>Records that bytes were written to the space returned by <see cref="GetFreeSpace"/>.</summary>
    /// <exception cref="ProtocolException">A frame has a negative length or is longer than <see cref="MaxFrame"/>.</exception>
    internal void Advance(int count)
    {
        _length += count;
        while (_length - _completeLength >= sizeof(int))
        {
            int frame = BinaryPrimitives.ReadInt32BigEndian(_buffer.AsSpan(_completeLength));
            if (frame is < 0 or > MaxFrame)
            {
                throw new ProtocolException($"a frame of {frame} bytes, where at most {MaxFrame} are accepted");
            }

            if (_length - _completeLength - sizeof(int) < frame)
            {
                break;
            }

            _completeLength += sizeof(int) + frame;
        }
    }

    /// <summary>Appends received bytes.</summary>
    /// <exception cref="ProtocolException">A frame has a negative length or is longer than <see cref="MaxFrame"/>.</exception>
    internal void Add(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            Span<byte> free = GetFreeSpace().Span;
            int count = Math.Min(free.Length, bytes.Length);
            bytes[..count].CopyTo(free);
            bytes = bytes[count..];
            Advance(count);
        }
    }

    /// <summary>
    /// Hands over all complete frames, or returns false if there are none. The caller must return their buffer to the pool.
    /// </summary>
    internal bool TryTake(out FrameBatch frames)
    {
        frames = new FrameBatch(_buffer, _completeLength);
        if (_completeLength == 0)
        {
            return false;
        }

        MoveTo(ArrayPool<byte>.Shared.Rent(Math.Max(InitialSize, _length - _completeLength)), _completeLength, keepsOld: true);
        return true;
    }

    private void MoveTo(byte[] target, int from, bool keepsOld = false)
    {
        _buffer.AsSpan(from, _length - from).CopyTo(target);
        if (!keepsOld)
        {
            ArrayPool<byte>.Shared.Return(_buffer);
        }

        _buffer = target;
        _length -= from;
        _completeLength -= from;
    }
}
