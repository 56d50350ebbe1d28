using System.Collections.Concurrent;
using System.Text;
using System.Text.Json.Nodes;
using LockService.Client;
using LockService.Client.Driver;
using LockService.Contracts;
using LockService.Contracts.Locks;
using LockService.Contracts.Preview.RateLimits;
using LockService.Contracts.Preview.Transactions;

// The driver for clients/conformance. It reads one JSON step per line from standard input, and prints one JSON result per line.
LockServiceClient client = null!;
WarningLog log = null!;
ConcurrentDictionary<string, LeaseHandle> held = [];
ConcurrentQueue<LeaseHandle> handles = [];
Dictionary<string, Task<JsonObject[]>> spawned = [];
Dictionary<string, BackgroundWork> started = [];
while (await Console.In.ReadLineAsync() is { } line)
{
    JsonObject result = await ExecuteAsync(JsonNode.Parse(line)!.AsObject());
    Console.WriteLine(result.ToJsonString());
}

async Task<JsonObject> ExecuteAsync(JsonObject step)
{
    using var cancellation = new CancellationTokenSource(
        step["cancelAfterMs"] is { } time ? TimeSpan.FromMilliseconds((double)time) : Timeout.InfiniteTimeSpan
    );
    JsonObject result;
    try
    {
        result = await RunStepAsync(step, cancellation.Token);
    }
    catch (LockServiceException e)
    {
        result = Failure(e.Code, e.Problem.RetryAfterMs, e.IsTransient);
        result["message"] = e.Message;
    }
    catch (Exception e)
    {
        result = new()
        {
            ["error"] = e is OperationCanceledException ? "Cancelled" : e.GetType().Name.Replace("Exception", "", StringComparison.Ordinal),
        };
    }

    return result;
}

async Task<JsonObject> RunStepAsync(JsonObject step, CancellationToken stop)
{
    string name = (string?)step["name"] ?? (string?)step["key"] ?? "";
    (TimeSpan ttl, TimeSpan wait) = (Time("ttlMs", 30_000), step["waitForever"] is null ? Time("waitMs", 0) : Timeout.InfiniteTimeSpan);
    switch ((string?)step["do"])
    {
        case "open":
            Uri[] urls = [.. step["urls"]!.AsArray().Select(url => new Uri((string)url!))];
            var options = new LockServiceOptions
            {
                Url = urls[0],
                OtherUrls = urls[1..],
                Key = (string?)step["key"],
                KeyFile = (string?)step["keyFile"],
                RetryTimeout = Time("retryTimeoutMs", 30_000),
            };
            log = new WarningLog();
            client = new LockServiceClient(options with { Owner = (string?)step["owner"] ?? options.Owner }, log);
            return new() { ["lacks"] = new JsonArray("dequeue", "atLeast") };
        case "close":
            // In .NET every lease has a scope, which ends when its handle is disposed.
            LeaseHandle[] open = [.. handles];
            handles.Clear();
            await Task.WhenAll([client.DisposeAsync().AsTask(), .. open.Select(handle => handle.DisposeAsync().AsTask())]);
            return [];
        case "start":
            await (started[name] = new BackgroundWork()).StartAsync(client, (string)step["under"]!, name, ttl);
            return [];
        case "finish":
            await started[name].FinishAsync();
            return [];
        case "spawn":
            IEnumerable<int> numbers = Enumerable.Range(0, (int)step["count"]!);
            spawned[(string)step["id"]!] = Task.Run(() => Task.WhenAll(numbers.Select(Spawn)), CancellationToken.None);
            return [];
        case "join":
            JsonObject[] results = await spawned[(string)step["id"]!];
            JsonObject outcomes = [];
            foreach ((string outcome, int count) in results.CountBy(result => (string?)result["error"] ?? "ok"))
            {
                outcomes[outcome] = count;
            }

            return new() { ["outcomes"] = outcomes };
        case "consume":
            await QueueSteps.StartConsumerAsync(client, name, step, RunStepAsync);
            return [];
        case "once":
            JsonText value = await client.Once.GetOrComputeAsync(name, ComputeAsync, new() { Wait = wait }, stop);
            return new() { ["value"] = JsonNode.Parse(value.Utf8.Span) };
        case "lock":
            LockMode mode = (string?)step["mode"] == "shared" ? LockMode.Shared : LockMode.Exclusive;
            return await HoldAsync(
                await client.Locks.AcquireAsync(
                    name,
                    new()
                    {
                        Ttl = ttl,
                        Wait = wait,
                        Mode = mode,
                    },
                    stop
                )
            );
        case "semaphore":
            return await HoldAsync(
                await client.Semaphores.AcquireAsync(
                    name,
                    new()
                    {
                        Ttl = ttl,
                        Wait = wait,
                        Permits = (int?)step["permits"] ?? 1,
                    },
                    stop
                )
            );
        case "campaign":
            return await HoldAsync(
                await client.Elections.CampaignAsync(
                    name,
                    new()
                    {
                        Candidate = "driver",
                        Ttl = ttl,
                        Wait = wait,
                    },
                    stop
                )
            );
        case "lease":
            return new()
            {
                ["held"] = held[name].IsHeld,
                ["lost"] = held[name].Lost.IsCancellationRequested,
                ["remainingMs"] = held[name].Remaining.TotalMilliseconds,
            };
        case "lost":
            await Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System, held[name].Lost)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return new() { ["message"] = DescribeLoss(held[name]) };
        case "release":
            await held[name].DisposeAsync();
            return [];
        case "transact":
            var transaction = new TransactionRequest { Then = [new() { Release = new() { LeaseId = held[name].LeaseId } }] };
            return new() { ["succeeded"] = (await client.Transactions.RunAsync(transaction, stop)).Succeeded };
        case "increment":
            return new() { ["value"] = (await client.Counters.IncrementAsync(name, (long?)step["by"] ?? 1, stop)).Value };
        case "counter":
            return new() { ["value"] = (await client.Counters.GetAsync(name, stop))!.Value };
        case "put":
            return
                await client.Configuration.TryPutAsync(name, Json("value").Utf8.ToArray(), (string?)step["etag"], cancellationToken: stop)
                    is null
                ? Failure(ErrorCodes.PreconditionFailed)
                : [];
        case "get":
            return await client.Configuration.GetAsync(name, stop) is { } found
                ? new() { ["value"] = JsonNode.Parse(found.Bytes), ["etag"] = found.ETag }
                : Failure(ErrorCodes.NotFound);
        case "enqueue":
            return await QueueSteps.EnqueueAsync(client, name, Json("body"), step);
        case "ack":
            // The client acknowledges only through a consumer, which reports a rejected ack in its log. Disposal waits for that.
            using (var received = new CancellationTokenSource())
            {
                await client.Queues.ConsumeAsync(name, (_, _) => received.CancelAsync(), null, received.Token);
            }

            await client.DisposeAsync();
            return log.HasReportedLoss ? Failure(ErrorCodes.LeaseLost) : [];
        case "work":
            return await QueueSteps.WorkAsync(client, name, step);
        case "take":
            TakeRateLimitReply taken = await client.RateLimits.TakeAsync(
                name,
                new()
                {
                    Limit = (long)step["limit"]!,
                    WindowMs = (long)step["windowMs"]!,
                    WaitMs = (long)wait.TotalMilliseconds,
                },
                stop
            );
            return taken.Allowed ? new() { ["remaining"] = taken.Remaining } : Failure(RateLimitErrorCodes.RateLimited, taken.RetryAfterMs);
        default:
            return new()
            {
                ["names"] = new JsonArray([
                    .. await client
                        .Locks.ListAsync((string?)step["prefix"] ?? "", stop)
                        .Select(item => (JsonNode)item.Name)
                        .ToArrayAsync(stop),
                ]),
            };
    }
    TimeSpan Time(string field, double otherwise) => TimeSpan.FromMilliseconds((double?)step[field] ?? otherwise);
    JsonText Json(string field) => new(Encoding.UTF8.GetBytes(step[field]?.ToJsonString() ?? "null"));

    async Task<JsonObject> HoldAsync(LeaseHandle handle)
    {
        if (step["holdMs"] is null)
        {
            held[name] = handle;
            handles.Enqueue(handle);
        }
        else
        {
            await Task.Delay(Time("holdMs", 0), TimeProvider.System, CancellationToken.None);
            await handle.DisposeAsync();
        }

        return new() { ["fencingToken"] = handle.FencingToken };
    }

    async Task<JsonText> ComputeAsync(CancellationToken cancellationToken)
    {
        await Task.Delay(Time("busyMs", 0), TimeProvider.System, cancellationToken);
        return new JsonText("1"u8.ToArray());
    }

    Task<JsonObject> Spawn(int number)
    {
        JsonObject copy = step["step"]!.DeepClone().AsObject();
        copy["name"] = ((string?)copy["name"])?.Replace("{i}", $"{number}", StringComparison.Ordinal);
        return ExecuteAsync(copy);
    }
}

static string DescribeLoss(LeaseHandle handle)
{
    try
    {
        handle.ThrowIfLost();
        return "";
    }
    catch (LeaseLostException e)
    {
        return e.Message;
    }
}

static JsonObject Failure(string code, long? retryAfterMs = null, bool isTransient = false)
{
    string pascal = string.Concat(code.Split('-').Select(word => char.ToUpperInvariant(word[0]) + word[1..]));
    string error =
        code == ErrorCodes.Unauthenticated ? "Unauthorized"
        : isTransient && code is not (ErrorCodes.OutcomeUnknown or ErrorCodes.QuotaExceeded) ? "Unavailable"
        : "LockHeld NoPermits NotElected RateLimited NotFound PreconditionFailed Forbidden LeaseLost OutcomeUnknown"
            .Split(' ')
            .Contains(pascal)
            ? pascal
        : "ServiceError";
    return retryAfterMs is null
        ? new() { ["error"] = error, ["code"] = code }
        : new()
        {
            ["error"] = error,
            ["code"] = code,
            ["retryAfterMs"] = retryAfterMs,
        };
}
