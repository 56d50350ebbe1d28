using System.Text.Json;
using LockService.Api.Counters;
using LockService.Api.Http;
using LockService.Api.Locks;
using LockService.Api.Preview.Configuration;
using LockService.Api.Queues;
using LockService.Contracts;
using LockService.Contracts.Counters;
using LockService.Contracts.Preview.Transactions;
using LockService.Contracts.Queues;
using LockService.Recipes.Counters;
using LockService.Recipes.Preview.Configuration.Storage;
using LockService.Recipes.Preview.Transactions;

namespace LockService.Api.Preview.Transactions;

/// <summary>Maps between the recipes' transaction types and the API's request and response types.</summary>
internal static class TransactionTranslation
{
    private static readonly JsonText s_null = new("null"u8.ToArray());

    internal static TransactionCondition ToRecipe(this TransactionConditionRequest condition) =>
        condition switch
        {
            { Lease: { } lease } => new TransactionCondition.Lease(lease),
            { Counter: { } counter } => new TransactionCondition.Counter(
                counter,
                condition.AtLeast ?? condition.EqualTo ?? long.MinValue,
                condition.AtMost ?? condition.EqualTo ?? long.MaxValue
            ),
            { Config: { } key } => new TransactionCondition.Config(key, condition.Etag.IsNull ? null : TagOf(condition.Etag)),
            _ => new TransactionCondition.Election(condition.Election!, condition.Term!.Value),
        };

    internal static TransactionOperation ToRecipe(this TransactionOperationRequest operation, string caller, string? traceparent) =>
        operation switch
        {
            { Increment: { } increment } => new TransactionOperation.Increment(
                increment.Counter,
                new IncrementOptions
                {
                    By = increment.By,
                    Min = increment.Min,
                    Max = increment.Max,
                    Initial = increment.Initial,
                    Ttl = Durations.FromMilliseconds(increment.TtlMs),
                }
            ),
            { SetCounter: { } set } => new TransactionOperation.SetCounter(
                set.Counter,
                set.Value!.Value,
                Durations.FromMilliseconds(set.TtlMs)
            ),
            { Enqueue: { } enqueue } => new TransactionOperation.Enqueue(enqueue.Queue, enqueue.ToRequest().ToRecipe(traceparent)),
            { Ack: { } ack } => new TransactionOperation.Ack(ack.Queue, [.. ack.LeaseIds.Distinct(StringComparer.Ordinal)]),
            { PutConfig: { } put } => new TransactionOperation.PutConfig(
                put.Key,
                new NewConfig(put.Value.Utf8, "application/json", caller, put.Comment) { LeaseId = put.LeaseId }
            ),
            { DeleteConfig: { } delete } => new TransactionOperation.DeleteConfig(delete.Key),
            { Release: { } release } => new TransactionOperation.Release(release.LeaseId),
            { Read.Counter: { } name } => new TransactionOperation.Read(ReadKind.Counter, name),
            { Read.Config: { } name } => new TransactionOperation.Read(ReadKind.Config, name),
            _ => new TransactionOperation.Read(ReadKind.Lock, operation.Read!.Lock!),
        };

    /// <summary>Formats an operation's result like the response of the corresponding endpoint.</summary>
    internal static JsonText ToReply(this TransactionOperationRequest operation, OperationResult result) =>
        operation switch
        {
            { Increment: { } increment } => Json(
                new IncrementReply(increment.Counter, result.Value!.Value, result.Previous!.Value, result.ExpiresIn?.ToMilliseconds())
            ),
            { SetCounter: { } set } => Json(
                new CounterReply(set.Counter, result.Value!.Value, result.Version, result.ModifiedAt, result.ExpiresIn?.ToMilliseconds())
            ),
            { Enqueue: { } enqueue } => Json(enqueue.ToRequest().ToReply(result.Enqueued!)),
            { Ack: { } ack } => Json(new AckReply(ack.LeaseIds.Distinct(StringComparer.Ordinal).Count(), [])),
            { PutConfig: not null } => Json(result.Config!.ToReply()),
            { Read.Counter: { } name } when result.Value is { } value => Json(
                new CounterReply(name, value, result.Version, result.ModifiedAt, result.ExpiresIn?.ToMilliseconds())
            ),
            { Read.Config: not null } when result.Config is { } state => Json(new ConfigValue(state, result.Body).ToItem()),
            { Read.Lock: not null } => Json(result.Lock!.ToReply()),
            _ => s_null,
        };

    private static JsonText Json<T>(T reply) => new(JsonSerializer.SerializeToUtf8Bytes(reply, ContractJson.Of<T>()));

    /// <summary>Parses an entity tag, with or without quotes. A malformed tag becomes -1, which matches no version.</summary>
    private static long TagOf(JsonText etag)
    {
        string text = JsonSerializer.Deserialize(etag.Utf8.Span, ContractJson.Of<JsonElement>())
            is { ValueKind: JsonValueKind.String } given
            ? given.GetString()!
            : "";
        return long.TryParse(
            text.Trim('"'),
            System.Globalization.NumberStyles.None,
            System.Globalization.CultureInfo.InvariantCulture,
            out long version
        )
            ? version
            : -1;
    }
}
