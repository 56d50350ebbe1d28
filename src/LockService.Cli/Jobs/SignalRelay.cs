using System.IO.Pipes;
using Microsoft.Win32.SafeHandles;

namespace LockService.Cli.Jobs;

/// <summary>Passes the signals of <c>lockctl</c> to the guardian of a job that shares its process group. Linux only. Thread-safe.</summary>
/// <remarks>
/// A signal to the group, such as Ctrl-C, has already reached the job. It must not be delivered again, because many programs take a
/// second signal as the order to skip their cleanup. But the kernel does not say whether a signal was sent to a process or to its group.
/// So the group gets a <em>witness</em>: an idle <c>cat</c> that blocks all signals. A signal that is pending there was sent to the group,
/// and is passed on with <c>sigqueue</c>, which the guardian can distinguish from <c>kill</c>. On a system without <c>cat</c>, such a
/// signal reaches the job twice.
/// </remarks>
internal sealed class SignalRelay : IDisposable
{
    /// <summary>Checks are counted instead of time, because <c>lockctl</c> cannot handle a signal while it is suspended.</summary>
    private const int ChecksUntilStray = 5;

    private static readonly TimeSpan s_checkInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>
    /// <c>timeout</c> and systemd signal <c>lockctl</c> first and the others an instant later. That counts as one signal.
    /// </summary>
    private static readonly TimeSpan s_mergeTime = TimeSpan.FromMilliseconds(50);

    private readonly Lock _gate = new();
    private readonly int _guardian;
    private readonly HashSet<int> _waiting = [];

    /// <summary>The witness's standard streams. The end of its input ends the witness if <c>lockctl</c> dies.</summary>
    private readonly AnonymousPipeServerStream _lifeline = new(PipeDirection.Out);

    private int _witness;
    private bool _isDisposed;

    internal SignalRelay(int guardian)
    {
        _guardian = guardian;
        _witness = StartWitness();
        _ = DropStraySignalsAsync();
    }

    /// <summary>
    /// Those of <see cref="SignalDispatcher.Forwarded"/> that the witness has received, until they are passed on or dropped.
    /// </summary>
    internal SignalSet Witnessed
    {
        get
        {
            lock (_gate)
            {
                return SignalSet.Of(SignalDispatcher.Forwarded.Where(ProcessTree.PendingSignals(_witness).Contains));
            }
        }
    }

    internal void Forward(int signal)
    {
        lock (_gate)
        {
            bool isNew = _waiting.Add(signal);
            if (isNew && _waiting.Count == 1)
            {
                _ = FlushSoonAsync();
            }
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            End(_witness);
            _lifeline.DisposeLocalCopyOfClientHandle();
            _lifeline.Dispose();
        }
    }

    private static void End(int witness)
    {
        if (witness > 0)
        {
            Posix.Signal(witness, Posix.Kill);
            Posix.Reap(witness, wait: true, out _);
        }
    }

    private int StartWitness()
    {
        byte[][] command = Posix.Encode("cat");
        SafePipeHandle pipe = _lifeline.ClientSafePipeHandle;
        return Posix.Spawn(command[0], command, [], SignalSet.All, streams: [pipe, pipe, pipe]);
    }

    /// <summary>
    /// Drops signals that reach the witness but not <c>lockctl</c>, as from <c>killall cat</c>. They would hide a later signal.
    /// </summary>
    private async Task DropStraySignalsAsync()
    {
        (int Witness, SignalSet Pending) last = default;
        int checks = 0;
        while (true)
        {
            await Task.Delay(s_checkInterval, TimeProvider.System);
            lock (_gate)
            {
                if (_isDisposed)
                {
                    return;
                }

                (int, SignalSet) current = (_witness, Witnessed);
                checks = current == last ? checks + 1 : 1;
                last = current;
                if (last.Pending != default && checks >= ChecksUntilStray && _waiting.Count == 0)
                {
                    _witness = StartWitness();
                    End(last.Witness);
                }
            }
        }
    }

    private async Task FlushSoonAsync()
    {
        await Task.Delay(s_mergeTime, TimeProvider.System);
        lock (_gate)
        {
            if (_isDisposed)
            {
                return;
            }

            // A pending signal cannot be cleared from outside, so the next signal needs a new witness.
            int used = _witness;
            _witness = StartWitness();
            SignalSet witnessed = ProcessTree.PendingSignals(used);
            foreach (int signal in _waiting)
            {
                if (witnessed.Contains(signal))
                {
                    _ = Posix.QueueSignal(_guardian, signal);
                }
                else
                {
                    Posix.Signal(_guardian, signal);
                }
            }

            _waiting.Clear();
            End(used);
        }
    }
}
