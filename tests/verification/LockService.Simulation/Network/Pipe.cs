using System.Buffers.Binary;
using LockService.Simulation.Machines;

namespace LockService.Simulation.Network;

/// <summary>One direction of a simulated connection. Frames can be delayed or cut off, but are never reordered.</summary>
/// <param name="scheduler">The scheduler.</param>
/// <param name="latency">Returns the latency of the next send.</param>
/// <param name="arrive">Receives each frame without its length prefix, and null when the connection closes.</param>
internal sealed class Pipe(Scheduler scheduler, Func<TimeSpan> latency, Action<byte[]?> arrive)
{
    private readonly Queue<(long At, byte[]? Frame)> _inTransit = new();
    private long _lastAt;
    private long _heldUntil;

    /// <summary>Whether the pipe has been cut.</summary>
    internal bool IsCut { get; private set; }

    /// <summary>Sends one or more length-prefixed frames.</summary>
    internal void Send(ReadOnlySpan<byte> frames)
    {
        _lastAt = Math.Max(_lastAt, scheduler.Now + latency().Ticks);
        while (!frames.IsEmpty)
        {
            int length = BinaryPrimitives.ReadInt32BigEndian(frames);
            Add(frames.Slice(sizeof(int), length).ToArray());
            frames = frames[(sizeof(int) + length)..];
        }
    }

    /// <summary>Signals the end of the stream, after all frames sent so far.</summary>
    internal void End() => Add(null);

    /// <summary>Delays all delivery for the given time.</summary>
    internal void Hold(TimeSpan time) => _heldUntil = Math.Max(_heldUntil, scheduler.Now + time.Ticks);

    /// <summary>Drops all frames in transit and all future ones.</summary>
    internal void Cut()
    {
        IsCut = true;
        _inTransit.Clear();
    }

    private void Add(byte[]? frame)
    {
        if (!IsCut)
        {
            _inTransit.Enqueue((_lastAt, frame));
            if (_inTransit.Count == 1)
            {
                scheduler.At(Math.Max(_lastAt, _heldUntil), Deliver);
            }
        }
    }

    private void Deliver()
    {
        if (IsCut)
        {
            return;
        }

        if (_heldUntil > scheduler.Now)
        {
            scheduler.At(_heldUntil, Deliver);
            return;
        }

        byte[]? frame = _inTransit.Dequeue().Frame;
        if (_inTransit.TryPeek(out (long At, byte[]? Frame) next))
        {
            scheduler.At(Math.Max(next.At, _heldUntil), Deliver);
        }

        arrive(frame);
    }
}
