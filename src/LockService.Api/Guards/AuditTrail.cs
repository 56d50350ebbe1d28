using System.Buffers;
using System.Globalization;
using System.Text;

namespace LockService.Api.Guards;

/// <summary>
/// Writes the lines of the audit, in the form of the other logs, many at once: one by one, as other logs are written, they would take a fifth
/// of the service's work. No request waits for them. If nobody takes them off the output fast enough, lines are dropped and counted, changes last.
/// </summary>
/// <param name="output">Where the logs go.</param>
/// <param name="gate">Whoever writes there holds this, so that lines stay whole.</param>
/// <param name="clock">The clock.</param>
internal sealed class AuditTrail(Stream output, object gate, TimeProvider clock) : IAsyncDisposable
{
    /// <summary>What may wait to be written of changes: some 20,000 lines.</summary>
    internal const int MaxChangeBytes = 8 * 1024 * 1024;

    /// <summary>Nothing else is taken while so much waits, changes included.</summary>
    internal const int MaxOtherBytes = 1024 * 1024;

    /// <summary>Refusals that are told in a second. Anybody can cause them, and must fill no disk with them.</summary>
    internal const int MaxRefusals = 100;

    /// <summary>The same for one caller, who must not hide what others are refused.</summary>
    internal const int MaxRefusalsOfOne = 20;

    /// <summary>How long lines collect. That much of the audit is lost if the process is killed.</summary>
    private static readonly TimeSpan s_collecting = TimeSpan.FromMilliseconds(50);

    /// <summary>After a write that failed, such as to a full disk.</summary>
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1);

    /// <summary>How long the end of the service waits for somebody to take what is left.</summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(1);

    private static readonly byte[] s_lineFeed = "\n"u8.ToArray();

    private readonly Lock _lines = new();
    private ArrayBufferWriter<byte> _waiting = new();
    private ArrayBufferWriter<byte> _written = new();
    private Task? _writing;

    /// <summary>Bytes of changes among those that wait.</summary>
    private int _changeBytes;
    private (long Changes, long Others) _dropped;

    /// <summary>Refusals that were told since a second began, by caller.</summary>
    private readonly Dictionary<string, int> _refused = [];
    private long _second;
    private int _refusals;

    /// <summary>Counts a refusal.</summary>
    /// <param name="caller">Who was refused: a name or an address.</param>
    /// <returns>Whether it is to be told, too.</returns>
    internal bool TryTellRefusal(string caller)
    {
        lock (_lines)
        {
            long now = clock.GetTimestamp();
            if (clock.GetElapsedTime(_second, now) >= TimeSpan.FromSeconds(1))
            {
                (_second, _refusals) = (now, 0);
                _refused.Clear();
            }

            int earlier = _refused.GetValueOrDefault(caller);
            if (_refusals == MaxRefusals || earlier == MaxRefusalsOfOne)
            {
                Drop(AuditSort.Refusal);
                return false;
            }

            _refusals++;
            _refused[caller] = earlier + 1;
            return true;
        }
    }

    /// <summary>Adds a line, which ends with a line feed.</summary>
    internal void Add(AuditSort sort, ReadOnlySpan<byte> line)
    {
        lock (_lines)
        {
            bool isChange = sort == AuditSort.Change;
            if (isChange ? _changeBytes + line.Length > MaxChangeBytes : _waiting.WrittenCount + line.Length > MaxOtherBytes)
            {
                Drop(sort);
                return;
            }

            _changeBytes += isChange ? line.Length : 0;
            _waiting.Write(line);
            _writing ??= WriteAsync();
        }
    }

    public async ValueTask DisposeAsync()
    {
        Task? writing;
        lock (_lines)
        {
            writing = _writing;
        }

        await (writing ?? Task.CompletedTask).WaitAsync(s_patience, clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private void Drop(AuditSort sort)
    {
        _dropped = sort == AuditSort.Change ? (_dropped.Changes + 1, _dropped.Others) : (_dropped.Changes, _dropped.Others + 1);
        _writing ??= WriteAsync();
    }

    /// <summary>Writes until nothing waits.</summary>
    private async Task WriteAsync()
    {
        do
        {
            await Task.Delay(s_collecting, clock);
            TakeWaiting();
            for (ReadOnlyMemory<byte> before = default; !TryWrite(before); before = s_lineFeed)
            {
                await Task.Delay(s_pause, clock);
            }

            _written.ResetWrittenCount();
        } while (GoesOn());
    }

    private void TakeWaiting()
    {
        (long Changes, long Others) dropped;
        lock (_lines)
        {
            (_waiting, _written) = (_written, _waiting);
            (dropped, _dropped, _changeBytes) = (_dropped, default, 0);
        }

        if (dropped != default)
        {
            _written.Write(
                Encoding.UTF8.GetBytes(
                    string.Create(
                        CultureInfo.InvariantCulture,
                        $$"""{"Timestamp":"{{clock.GetUtcNow():yyyy-MM-dd'T'HH:mm:ss.fff'Z'}}","LogLevel":"Warning","Category":"{{Audit.Category}}","Message":"{{dropped.Changes}} changes and {{dropped.Others}} other requests are missing here: what collects the logs is too slow, or very many requests were refused"}{{'\n'}}"""
                    )
                )
            );
        }
    }

    /// <returns>False if it failed. Nobody knows then how much was written: all of it is to be written again, behind what ends a line that was cut.</returns>
    private bool TryWrite(ReadOnlyMemory<byte> before)
    {
        try
        {
            lock (gate)
            {
                output.Write(before.Span);
                output.Write(_written.WrittenSpan);
            }

            return true;
        }
        catch (Exception)
        {
            // Whatever it is: who did what must be told once the output takes it again.
            return false;
        }
    }

    private bool GoesOn()
    {
        lock (_lines)
        {
            if (_waiting.WrittenCount == 0 && _dropped == default)
            {
                _writing = null;
            }

            return _writing is not null;
        }
    }
}
