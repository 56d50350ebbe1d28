using System.Text.Json;
using LockService.Api.Configuration;
using LockService.Api.Locks;
using LockService.Api.Queues;
using LockService.Contracts;
using LockService.Contracts.Counters;
using LockService.Contracts.Fences;
using LockService.Contracts.Queues;
using LockService.Contracts.Transactions;
using LockService.Recipes.Configuration.Storage;
using LockService.Recipes.Counters;
using LockService.Recipes.Transactions;

namespace LockService.Api.Transactions;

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

    internal static TransactionOperation ToRecipe(this TransactionOperationRequest operation, string caller) =>
        operation switch
        {
            { Increment: { } one } => new TransactionOperation.Increment(
                one.Counter,
                new IncrementOptions
                {
                    By = one.By,
                    Min = one.Min,
                    Max = one.Max,
                    Initial = one.Initial,
                }
            ),
            { SetCounter: { } one } => new TransactionOperation.SetCounter(one.Counter, one.Value!.Value),
            { Enqueue: { } one } => new TransactionOperation.Enqueue(
                one.Queue,
                [.. one.ToRequest().All.Select(message => message.ToRecipe())]
            ),
            { Ack: { } one } => new TransactionOperation.Ack(one.Queue, [.. one.LeaseIds.Distinct(StringComparer.Ordinal)]),
            { PutConfig: { } one } => new TransactionOperation.PutConfig(
                one.Key,
                new NewConfig(one.Value.Utf8, "application/json", caller, one.Comment) { LeaseId = one.LeaseId }
            ),
            { DeleteConfig: { } one } => new TransactionOperation.DeleteConfig(one.Key),
            { Release: { } one } => new TransactionOperation.Release(one.LeaseId),
            { Pass: { } one } => new TransactionOperation.Pass(one.Resource, one.FencingToken!.Value),
            { Read.Counter: { } name } => new TransactionOperation.Read(ReadKind.Counter, name),
            { Read.Config: { } name } => new TransactionOperation.Read(ReadKind.Config, name),
            _ => new TransactionOperation.Read(ReadKind.Lock, operation.Read!.Lock!),
        };

    /// <summary>Formats an operation's result like the response of the corresponding endpoint.</summary>
    internal static JsonText ToReply(this TransactionOperationRequest operation, OperationResult result) =>
        operation switch
        {
            { Increment: { } one } => Json(new IncrementReply(one.Counter, result.Value!.Value, result.Previous!.Value)),
            { SetCounter: { } one } => Json(new CounterReply(one.Counter, result.Value!.Value, result.Version, result.ModifiedAt)),
            { Enqueue: { } one } => Json(one.ToRequest().ToReply(result.MessageIds!)),
            { Ack: { } one } => Json(new AckReply(one.LeaseIds.Distinct(StringComparer.Ordinal).Count(), [])),
            { PutConfig: not null } => Json(result.Config!.ToReply()),
            { Pass: { } one } => Json(new FenceReply(one.Resource, result.Value!.Value)),
            { Read.Counter: { } name } when result.Value is { } value => Json(
                new CounterReply(name, value, result.Version, result.ModifiedAt)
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
