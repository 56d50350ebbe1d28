namespace LockService.Store.Requests;

/// <summary>Limits the number of waiting requests. Thread-safe.</summary>
internal sealed class WaiterLimiter(int limit)
{
    private int _taken;

    /// <summary>The number of slots in use.</summary>
    internal int Count => Volatile.Read(ref _taken);

    /// <summary>Reserves a slot. Dispose the result to release it.</summary>
    /// <exception cref="TooManyWaitersException">The limit would be exceeded.</exception>
    internal Reservation Reserve()
    {
        if (Interlocked.Increment(ref _taken) > limit)
        {
            Interlocked.Decrement(ref _taken);
            throw new TooManyWaitersException(limit);
        }

        return new Reservation(this);
    }

    /// <summary>The slot that one request has reserved.</summary>
    internal sealed class Reservation(WaiterLimiter all) : IDisposable
    {
        private bool _isReleased;

        public void Dispose()
        {
            if (!Interlocked.Exchange(ref _isReleased, true))
            {
                Interlocked.Decrement(ref all._taken);
            }
        }
    }
}
