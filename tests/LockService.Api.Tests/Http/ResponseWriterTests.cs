using System.IO.Pipelines;
using LockService.Api.Http;
using LockService.Testing;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Testing;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace LockService.Api.Tests.Http;

public sealed class ResponseWriterTests : IDisposable
{
    private const int BodyBytes = 100_000;

    private readonly FakeTimeProvider _clock = new();
    private readonly FakeLogger<ResponseWriter> _log = new();
    private readonly ServiceProvider _services;

    public ResponseWriterTests() =>
        _services = new ServiceCollection()
            .AddSingleton(new ResponseWriter(2 * BodyBytes, context => context.TraceIdentifier, _clock, _log))
            .BuildServiceProvider();

    public void Dispose() => _services.Dispose();

    [Fact]
    public async Task At_twice_the_budget_the_largest_client_loses_the_body_that_it_has_neglected_longest()
    {
        byte[] shared = new byte[BodyBytes];
        (Task small, _) = Write("small");
        (Task reading, PipeReader input) = Write("large");
        Task[] stalled = [Write("large", shared).Writing, Write("large", shared).Writing];
        (Task later, _) = Write("large");
        await ReadPartAsync(input);

        (Task last, _) = Write("other");

        await Eventually.CompletesAsync("both readers of the shared body are aborted", Task.WhenAll(stalled));
        Assert.DoesNotContain([small, reading, later, last], writing => writing.IsCompleted);
        Assert.Equal(4 * BodyBytes, _services.GetRequiredService<ResponseWriter>().Watchers.Bytes);
    }

    [Fact]
    public async Task Client_that_loses_a_shared_body_does_not_abort_the_other_clients_that_read_it()
    {
        byte[] shared = new byte[BodyBytes];
        (Task hostile, _) = Write("large", shared);
        (Task honest, _) = Write("small", shared);

        Task[] later = [.. Enumerable.Range(0, 4).Select(_ => Write("large").Writing)];

        await Eventually.CompletesAsync("the large client loses two bodies", Task.WhenAll(hostile, later[0]));
        Assert.False(honest.IsCompleted);
    }

    [Fact]
    public async Task Among_many_clients_a_slow_one_loses_and_the_earliest_bodies_can_finish()
    {
        Task[] slow = [.. Enumerable.Range(0, 3).Select(i => Write($"slow {i}").Writing)];

        (Task prompt, _) = Write("prompt", new byte[BodyBytes * 3 / 2]);

        await Eventually.CompletesAsync("the first body beyond the limit is aborted", slow[2]);
        Assert.DoesNotContain([slow[0], slow[1], prompt], writing => writing.IsCompleted);
    }

    [Fact]
    public async Task Body_keeps_its_slot_until_it_is_read_or_counts_towards_the_budget()
    {
        UnreadBudget budget = _services.GetRequiredService<ResponseWriter>().Watchers;
        (MemoryStream promptSlot, MemoryStream slowSlot) = (new(), new());
        (Task prompt, PipeReader input) = Write("prompt", slot: promptSlot);
        _ = Write("slow", slot: slowSlot);
        Assert.Equal((0, true, true), (budget.Bytes, promptSlot.CanRead, slowSlot.CanRead));

        await input.CompleteAsync();
        await Eventually.CompletesAsync("the first body is written", prompt);
        Assert.Equal((0, false, true), (budget.Bytes, promptSlot.CanRead, slowSlot.CanRead));

        _clock.Advance(ResponseWriter.SlotTime);
        await Eventually.TrueAsync("the slow reader loses its slot", () => !slowSlot.CanRead);
        Assert.Equal(BodyBytes, budget.Bytes);
    }

    [Fact]
    public async Task Slow_watcher_is_aborted_only_when_it_stops_reading()
    {
        (Task writing, PipeReader input) = Write("slow");
        for (int i = 0; i < 3; i++)
        {
            _clock.Advance(ResponseWriter.ReadingTime * 0.9);
            await ReadPartAsync(input);
        }

        _clock.Advance(ResponseWriter.ReadingTime);

        await Eventually.CompletesAsync("the response is aborted", writing);
        Assert.StartsWith("Aborted", _log.LatestRecord.Message, StringComparison.Ordinal);
        Assert.Equal(0, _services.GetRequiredService<ResponseWriter>().Watchers.Bytes);
    }

    /// <summary>Reads one part, and waits for the next.</summary>
    private static async Task ReadPartAsync(PipeReader input)
    {
        input.AdvanceTo((await input.ReadAsync()).Buffer.End);
        input.AdvanceTo((await Eventually.CompletesAsync("the next part is written", input.ReadAsync().AsTask())).Buffer.Start);
    }

    private (Task Writing, PipeReader Input) Write(string caller, byte[]? body = null, IDisposable? slot = null)
    {
        var pipe = new Pipe(new PipeOptions(pauseWriterThreshold: 1, resumeWriterThreshold: 1));
        var context = new DefaultHttpContext
        {
            RequestServices = _services,
            TraceIdentifier = caller,
            Response = { Body = pipe.Writer.AsStream() },
        };
        return (ResponseWriter.WriteAsync(context, body ?? new byte[BodyBytes], isWatcher: true, slot), pipe.Reader);
    }
}
