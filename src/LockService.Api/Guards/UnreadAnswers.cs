using LockService.Api.Problems;
using LockService.Api.Requests;

namespace LockService.Api.Guards;

/// <summary>
/// Long answers that their callers have not read to the end. They are in memory until then, so each has a deadline, and all together have a limit.
/// <list type="number">
/// <item>Who has as many of them as they may have gets no other one. That is found out before anything is done, so that no message is leased in vain.</item>
/// <item>Few are made at a time, and one for each caller.</item>
/// <item>Requests that had begun before can still need more. Then the caller who has most of them loses the one that they have not read from for longest.</item>
/// </list>
/// </summary>
internal sealed partial class UnreadAnswers(GuardOptions options, TimeProvider clock, ILogger<UnreadAnswers> log)
{
    /// <summary>Shorter answers are written at once: a connection has room for them.</summary>
    internal const int LongBytes = 64 * 1024;

    /// <summary>How long a caller may take to read an answer. The longest has little more than 4 MiB, which takes a line of 1.2 Mbit/s.</summary>
    internal static readonly TimeSpan ReadingTime = TimeSpan.FromSeconds(30);

    /// <summary>Long answers that may be made at a time. Each takes up to 25 MB until it is written.</summary>
    private const int MaxMade = 4;

    private static readonly TimeSpan s_makingPatience = TimeSpan.FromSeconds(10);

    private readonly CallerTurns _making = new(MaxMade, share: 1);
    private readonly Lock _gate = new();
    private readonly List<UnreadAnswer> _answers = [];
    private long _bytes;

    /// <summary>Refuses a caller who should read first.</summary>
    /// <param name="caller">Who asks.</param>
    /// <param name="share">The percentage of the limit that they may use.</param>
    /// <exception cref="ProblemException">They have too many bytes to read.</exception>
    internal void Require(string caller, int share)
    {
        long limit = options.MaxUnreadBytes * share / 100;
        if (Volatile.Read(ref _bytes) < limit)
        {
            return;
        }

        long used;
        lock (_gate)
        {
            used = BytesOf(caller);
        }

        if (used >= limit)
        {
            throw new ProblemException(new QuotaExceeded("bytes of answers that are not read", used, limit));
        }
    }

    /// <inheritdoc cref="TakeTurnForLongAnswer"/>
    internal async Task TakeTurnAsync(HttpContext context)
    {
        string caller = CallerAddress.NameOf(context);
        var turn = new CallerTurn(_making, caller);
        context.Response.RegisterForDispose(turn);
        if (!await turn.TakeAsync(s_makingPatience, context.RequestAborted))
        {
            throw new ProblemException(new QuotaExceeded("long lists at a time", 1, 1));
        }

        // Those that were made meanwhile may wait for the same caller.
        Require(caller, 100);
        context.Response.OnStarting(
            static turn =>
            {
                ((CallerTurn)turn).Dispose();
                return Task.CompletedTask;
            },
            turn
        );
    }

    /// <summary>Writes a body as fast as the caller reads it. One who is too slow is cut off.</summary>
    internal async Task WriteAsync(HttpContext context, ReadOnlyMemory<byte> body)
    {
        using var cut = new CancellationTokenSource(ReadingTime, clock);
        var answer = new UnreadAnswer(CallerAddress.NameOf(context), cut.Cancel);
        int bytes = body.Length;
        Count(answer, bytes);
        try
        {
            while (!body.IsEmpty && !context.RequestAborted.IsCancellationRequested)
            {
                int length = Math.Min(LongBytes, body.Length);
                await context.Response.BodyWriter.WriteAsync(body[..length], cut.Token);
                body = body[length..];
                answer.ReadAt = clock.GetTimestamp();
            }
        }
        catch (OperationCanceledException)
        {
            // Told below: the server may also end the write without an exception.
        }
        finally
        {
            Forget(answer);
        }

        if (cut.IsCancellationRequested)
        {
            Log.Cut(log, bytes, context.TraceIdentifier);
            context.Abort();
        }
    }

    /// <summary>Counts bytes that wait for their caller from now on, or no longer.</summary>
    /// <param name="answer">Where they wait.</param>
    /// <param name="change">How many more there are than before; negative if some were read.</param>
    internal void Count(UnreadAnswer answer, int change)
    {
        List<UnreadAnswer> surplus = [];
        lock (_gate)
        {
            if (answer.IsOver)
            {
                return;
            }

            if (answer.Bytes == 0)
            {
                _answers.Add(answer);
            }

            if (answer.Bytes == 0 || change < 0)
            {
                answer.ReadAt = clock.GetTimestamp();
            }

            answer.Bytes += change;
            _bytes += change;
            if (answer.Bytes == 0)
            {
                _answers.Remove(answer);
            }

            while (_bytes > 2 * options.MaxUnreadBytes && _answers.Count > 1)
            {
                string caller = _answers.Select(one => one.Caller).Distinct().MaxBy(BytesOf)!;
                UnreadAnswer slowest = _answers.Where(one => one.Caller == caller).MinBy(one => one.ReadAt)!;
                Remove(slowest);
                surplus.Add(slowest);
            }
        }

        surplus.ForEach(one => one.Cut());
    }

    /// <summary>Counts nothing of it any more, whatever becomes of it.</summary>
    internal void Forget(UnreadAnswer answer)
    {
        lock (_gate)
        {
            Remove(answer);
        }
    }

    private long BytesOf(string caller) => _answers.Where(one => one.Caller == caller).Sum(one => (long)one.Bytes);

    private void Remove(UnreadAnswer answer)
    {
        answer.IsOver = true;
        if (_answers.Remove(answer))
        {
            _bytes -= answer.Bytes;
        }
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Information, "An answer of {Bytes} bytes was not read in time and is cut (request {RequestId})")]
        internal static partial void Cut(ILogger log, int bytes, string requestId);
    }
}

/// <summary>An answer that is being read, or all those that wait on one socket.</summary>
/// <param name="caller">Who reads it.</param>
/// <param name="cut">Ends the connection.</param>
internal sealed class UnreadAnswer(string caller, Action cut)
{
    internal string Caller => caller;

    internal int Bytes { get; set; }

    /// <summary>When its caller last read some of it.</summary>
    internal long ReadAt { get; set; }

    /// <summary>Whether it is not counted any more.</summary>
    internal bool IsOver { get; set; }

    internal void Cut()
    {
        try
        {
            cut();
        }
        catch (ObjectDisposedException)
        {
            // It has been read meanwhile.
        }
    }
}
