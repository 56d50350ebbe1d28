using System.Net;
using LockService.Testing;
using LockService.Testing.Histories;
using LockService.Verification.Tests.Faults.Clusters;

namespace LockService.Verification.Tests.Faults.Directed;

/// <summary>Sends requests that a scenario depends on, and retries them, at each instance in turn, until their outcome is known.</summary>
internal sealed class Requests(params IReadOnlyList<Instance> instances)
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(4);

    private readonly ServiceCaller _caller = new([.. instances.Select(instance => instance.Http)]);
    private int _next;

    /// <inheritdoc cref="ServiceCaller.Operations"/>
    internal long Operations => _caller.Operations;

    /// <summary>Sends a POST that must succeed.</summary>
    internal Task<Reply> PostAsync(string path, object? body = null) => WriteAsync(HttpMethod.Post, path, body ?? new { });

    /// <summary>Sends a PUT that must succeed.</summary>
    internal Task<Reply> PutAsync(string path, object body) => WriteAsync(HttpMethod.Put, path, body);

    /// <summary>Sends a DELETE that must succeed.</summary>
    internal Task<Reply> DeleteAsync(string path) => WriteAsync(HttpMethod.Delete, path, body: null);

    /// <summary>Ends a lease that must still be held.</summary>
    internal async Task EndAsync(string path, Reply lease)
    {
        if (!await TryEndAsync(path, lease.Text("leaseId")))
        {
            throw new InvalidOperationException($"POST {path} was rejected.");
        }
    }

    /// <summary>Ends a lease.</summary>
    /// <returns>False if the request was certainly rejected, for example because the lease had already ended.</returns>
    internal async Task<bool> TryEndAsync(string path, string leaseId)
    {
        SettledReply settled = await SettleAsync(HttpMethod.Post, path, new { leaseId });
        return settled.Reply!.Status == HttpStatusCode.NoContent || settled.MayHaveEndedLease;
    }

    /// <summary>Sends a write that may be rejected.</summary>
    internal async Task<Reply> TryAsync(HttpMethod method, string path, object? body) => (await SettleAsync(method, path, body)).Reply!;

    /// <summary>Sends a read, whose status may be anything but 503.</summary>
    internal async Task<Reply> GetAsync(string path)
    {
        Reply? reply = null;
        await Eventually.TrueAsync(
            $"{path} can be read",
            async () =>
                (reply = await _caller.GetAsync(Interlocked.Increment(ref _next), path)) is not null
                && !ServiceCaller.NeedsRepetition(reply),
            s_timeout
        );
        return reply!;
    }

    private async Task<SettledReply> SettleAsync(HttpMethod method, string path, object? body)
    {
        using var giveUp = new CancellationTokenSource(s_timeout, TimeProvider.System);
        SettledReply settled = await _caller.SettleAsync(
            Interlocked.Increment(ref _next),
            new ServiceCommand(method, path, body),
            $"{Guid.NewGuid()}",
            giveUp.Token
        );
        return settled.Reply is { } reply && !ServiceCaller.NeedsRepetition(reply)
            ? settled
            : throw new TimeoutException($"{method} {path} had no result within {s_timeout.TotalSeconds} s.");
    }

    private async Task<Reply> WriteAsync(HttpMethod method, string path, object? body)
    {
        Reply reply = await TryAsync(method, path, body);
        return reply.Status < HttpStatusCode.MultipleChoices ? reply : throw new InvalidOperationException($"{method} {path}: {reply}");
    }
}
