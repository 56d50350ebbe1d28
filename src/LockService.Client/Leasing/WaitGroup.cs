namespace LockService.Client.Leasing;

/// <summary>Counts running operations, so that a shutdown can wait for them. Thread-safe.</summary>
internal sealed class WaitGroup
{
    private readonly Lock _gate = new();
    private readonly AsyncLocal<Operation?> _entered = new();
    private TaskCompletionSource? _idle;
    private int _count;

    /// <summary>Whether the caller is part of a running operation (<see cref="Enter"/>), and so would wait for itself.</summary>
    internal bool IncludesCaller => _entered.Value is { HasEnded: false };

    /// <summary>Counts an operation until the result is disposed, which may be done more than once.</summary>
    internal IDisposable Add()
    {
        lock (_gate)
        {
            _count++;
        }

        return new Operation(this);
    }

    /// <summary>Like <see cref="Add"/>, and makes the calling async method and all that it starts a part of the operation.</summary>
    internal IDisposable Enter()
    {
        var operation = (Operation)Add();
        _entered.Value = operation;
        return operation;
    }

    /// <summary>Completes when no operation is running.</summary>
    internal Task WhenIdle()
    {
        lock (_gate)
        {
            if (_count == 0)
            {
                return Task.CompletedTask;
            }

            _idle ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
            return _idle.Task;
        }
    }

    private sealed class Operation(WaitGroup group) : IDisposable
    {
        internal bool HasEnded { get; private set; }

        public void Dispose()
        {
            lock (group._gate)
            {
                if (HasEnded)
                {
                    return;
                }

                group._count--;
                if (group._count == 0)
                {
                    group._idle?.SetResult();
                    group._idle = null;
                }

                HasEnded = true;
            }
        }
    }
}
