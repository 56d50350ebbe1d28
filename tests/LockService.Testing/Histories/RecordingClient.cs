using System.Globalization;
using System.Net;

namespace LockService.Testing.Histories;

/// <summary>Calls the lock endpoints and records every request and its result in a <see cref="LockHistory"/>.</summary>
/// <param name="caller">Sends the requests to the instances.</param>
/// <param name="history">Receives the recorded operations.</param>
/// <param name="name">The prefix of the generated owner names. It must be unique within the history.</param>
public sealed class RecordingClient(ServiceCaller caller, LockHistory history, string name = "caller")
{
    private int _owners;

    /// <summary>Sends one acquire request.</summary>
    /// <param name="instance">The index of the instance to try first, modulo the number of instances.</param>
    /// <param name="wanted">The lock, mode, TTL and wait to request.</param>
    /// <param name="timeout">How long to wait before disconnecting, or null to wait for the response.</param>
    public async Task<LockOperation> AcquireAsync(int instance, LockOperation wanted, TimeSpan? timeout)
    {
        wanted = Begin(instance, wanted);
        using var hangUp = new CancellationTokenSource();
        Task<Reply?> reply = caller.PostAsync(instance, Path(wanted), Body(wanted), key: null, wanted.Wait, hangUp.Token);
        TimeSpan? hungUp = await HangUpAsync(reply, timeout, hangUp);
        Reply? response = await reply;
        return Record(wanted with { HungUp = response is null ? hungUp : null }, response);
    }

    /// <summary>
    /// Sends an acquire with an idempotency key, disconnects, and retries at the other instances until the outcome is known. All attempts
    /// are recorded as one operation.
    /// </summary>
    /// <param name="instance">The index of the instance to try first.</param>
    /// <param name="wanted">The lock, mode, TTL and wait to request.</param>
    /// <param name="timeout">How long to wait before disconnecting the first attempt.</param>
    /// <param name="giveUp">Stops the retries, which may leave the outcome unknown.</param>
    public async Task<LockOperation> AcquireInsistentlyAsync(int instance, LockOperation wanted, TimeSpan timeout, CancellationToken giveUp)
    {
        wanted = Begin(instance, wanted);
        using var hangUp = new CancellationTokenSource();
        Task<Reply?> first = caller.PostAsync(instance, Path(wanted), Body(wanted), wanted.Owner, wanted.Wait, hangUp.Token);
        await HangUpAsync(first, timeout, hangUp);
        Reply? reply = await first;
        while ((reply is null || ServiceCaller.NeedsRepetition(reply)) && !giveUp.IsCancellationRequested)
        {
            await ServiceCaller.PauseAsync(5, reply is null ? 50 : 10);
            wanted = wanted with { Instance = wanted.Instance + 1, Repeated = history.Now };
            reply = await caller.RepeatAsync(wanted.Instance, Path(wanted), Body(wanted), wanted.Owner, wanted.Wait);
        }

        return Record(wanted, reply);
    }

    /// <summary>Renews or releases a lease.</summary>
    public async Task<LockOperation> CallAsync(int instance, LockCall call, LockOperation grant)
    {
        LockOperation wanted = Later(instance, call, grant);
        return Record(wanted, await caller.PostAsync(instance, Path(wanted), new { leaseId = grant.LeaseId }));
    }

    /// <summary>Releases a lease, retrying with the same idempotency key until the lease has certainly ended.</summary>
    public async Task<LockOperation> ReleaseInsistentlyAsync(int instance, LockOperation grant, CancellationToken giveUp)
    {
        LockOperation wanted = Later(instance, LockCall.Release, grant);
        string key = string.Create(CultureInfo.InvariantCulture, $"release-{grant.Owner}");
        return Record(
            wanted,
            (await caller.SettleAsync(instance, Path(wanted), new { leaseId = grant.LeaseId }, key, giveUp)).LeaseEndReply
        );
    }

    /// <summary>Reads a lock's holders and waiters, and records them as a <see cref="QueueSighting"/>.</summary>
    /// <returns>Whether the read succeeded.</returns>
    public async Task<bool> LookAsync(int instance, string lockName)
    {
        TimeSpan invoked = history.Now;
        Reply? reply = await caller.GetAsync(instance, $"/v1/locks/{lockName}");
        if (caller.Judge(reply, $"A read of {lockName}") == CallOutcome.Done)
        {
            string[] Owners(string field) =>
                [.. reply!.Body.GetProperty(field).EnumerateArray().Select(entry => entry.GetProperty("owner").GetString()!)];
            history.Add(new QueueSighting(lockName, invoked, history.Now, Owners("waiters")) { Holders = Owners("holders") });
            return true;
        }

        return false;
    }

    private static string Path(LockOperation wanted) =>
        $"/v1/locks/{wanted.Lock}/{wanted.Call switch { LockCall.Acquire => "acquire", LockCall.Renew => "renew", _ => "release" }}";

    private static object Body(LockOperation wanted) =>
        new
        {
            mode = wanted.Shared ? "shared" : "exclusive",
            owner = wanted.Owner,
            ttlMs = (long)wanted.Ttl.TotalMilliseconds,
            waitMs = (long)wanted.Wait.TotalMilliseconds,
        };

    /// <returns>When the client disconnected, or null if the response arrived first.</returns>
    private async Task<TimeSpan?> HangUpAsync(Task<Reply?> reply, TimeSpan? timeout, CancellationTokenSource hangUp)
    {
        if (timeout is { } limit && !await Eventually.EndsWithinAsync(reply, limit))
        {
            TimeSpan hungUp = history.Now;
            await hangUp.CancelAsync();
            return hungUp;
        }

        return null;
    }

    private LockOperation Begin(int instance, LockOperation wanted) =>
        wanted with
        {
            Owner = $"{name}-{Interlocked.Increment(ref _owners)}",
            Instance = instance,
            Invoked = history.Now,
        };

    private LockOperation Later(int instance, LockCall call, LockOperation grant) =>
        grant with
        {
            Call = call,
            Instance = instance,
            Invoked = history.Now,
            Repeated = null,
            Waited = TimeSpan.Zero,
        };

    private LockOperation Record(LockOperation wanted, Reply? reply)
    {
        LockOperation operation = wanted with { Completed = history.Now, Status = (int)(reply?.Status ?? 0) };
        operation = operation with { Outcome = Judge(operation, reply) };
        if (operation.Outcome == CallOutcome.Done && reply!.Status == HttpStatusCode.OK)
        {
            operation = operation with
            {
                LeaseId = reply.Text("leaseId"),
                Token = reply.Number("fencingToken"),
                Ttl = TimeSpan.FromMilliseconds(reply.Number("ttlMs")),
                Waited = TimeSpan.FromMilliseconds(reply.Number("waitedMs")),
            };
        }

        history.Add(operation);
        return operation;
    }

    private CallOutcome Judge(LockOperation operation, Reply? reply) =>
        operation.Call == LockCall.Acquire ? caller.Judge(reply, operation, 409, 410, 429) : caller.Judge(reply, operation, 410);
}
