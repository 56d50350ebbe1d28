using System.Text.Json.Nodes;
using LockService.Contracts.Locks;

namespace LockService.Client.Driver;

/// <summary>Sets only the options that a step names. If it names none, the result is null, as in a call without options.</summary>
internal static class StepOptions
{
    internal static LockOptions? Lock(JsonObject step) =>
        Lease<LockOptions>(step)
            .Set(step["mode"], (options, value) => options with { Mode = Enum.Parse<LockMode>((string)value!, ignoreCase: true) });

    internal static PermitOptions? Permits(JsonObject step) =>
        Lease<PermitOptions>(step).Set(step["permits"], (options, value) => options with { Permits = (int)value });

    internal static CampaignOptions? Campaign(JsonObject step) => Lease<CampaignOptions>(step);

    internal static OnceOptions? Once(JsonObject step) =>
        Lease<OnceOptions>(step).Set(step["valueTtlMs"], (options, value) => options with { ValueTtl = Time(value) });

    internal static EnqueueOptions? Enqueue(JsonObject step) =>
        default(EnqueueOptions)
            .Set(step["groupId"], (options, value) => options with { GroupId = (string?)value })
            .Set(step["deduplicationKey"], (options, value) => options with { DeduplicationKey = (string?)value });

    internal static ConsumerOptions? Consumer(JsonObject step) =>
        default(ConsumerOptions)
            .Set(step["concurrency"], (options, value) => options with { Concurrency = (int)value })
            .Set(step["leaseMs"], (options, value) => options with { Lease = Time(value) })
            .Set(step["retryDelayMs"], (options, value) => options with { RetryDelay = Time(value) })
            .Set(step["shutdownTimeoutMs"], (options, value) => options with { ShutdownTimeout = Time(value) });

    internal static LockServiceOptions? Client(JsonObject step)
    {
        Uri[] urls = [.. step["urls"]!.AsArray().Select(url => new Uri((string)url!))];
        return new LockServiceOptions { Url = urls[0], OtherUrls = urls[1..] }
            .Set(step["key"], (options, value) => options with { Key = (string?)value })
            .Set(step["keyFile"], (options, value) => options with { KeyFile = (string?)value })
            .Set(step["owner"], (options, value) => options with { Owner = (string)value! })
            .Set(step["retryTimeoutMs"], (options, value) => options with { RetryTimeout = Time(value) });
    }

    private static T? Lease<T>(JsonObject step)
        where T : LeaseOptions, new() =>
        default(T)
            .Set(step["ttlMs"], (options, value) => options with { Ttl = Time(value) })
            .Set(step["waitMs"], (options, value) => options with { Wait = Time(value) })
            .Set(step["waitForever"], (options, _) => options with { Wait = Timeout.InfiniteTimeSpan });

    private static T? Set<T>(this T? options, JsonNode? value, Func<T, JsonNode, T> set)
        where T : class, new() => value is null ? options : set(options ?? new T(), value);

    private static TimeSpan Time(JsonNode milliseconds) => TimeSpan.FromMilliseconds((double)milliseconds);
}
