using System.Reflection;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using LockService.Api.Limits;
using LockService.Api.Requests;
using LockService.Contracts.Validation;
using LockService.Recipes.Queues;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.OpenApi;

namespace LockService.Api.Queues;

/// <summary>The query parameters for listing a queue's messages.</summary>
/// <param name="State">The state of the messages to list; null for all, which needs a group.</param>
/// <param name="Limit">The page size, from 1 to 1,000.</param>
/// <param name="After">The cursor of the previous page, or empty for the first page.</param>
/// <param name="GroupId">The only group to list; null for all messages.</param>
internal readonly partial record struct MessageQuery(MessageState? State, int Limit, string After, string? GroupId)
    : IEndpointParameterMetadataProvider
{
    private const string StateParameter = "state";
    private const string GroupParameter = "groupId";
    private const string AllStates = "all";

    /// <summary>Matches a message id or the empty string.</summary>
    private const string Pattern = "^([0-9a-f]{16}-[0-9a-f]{8}-[0-9]-[0-9]{1,19}(-[0-9]{1,19}(-[0-9a-f]{16})?)?(-[0-9]{1,3}k)?)?$";

    /// <summary>The API's names for the values of <see cref="MessageState"/>, in the same order.</summary>
    internal static readonly IReadOnlyList<string> States = ["ready", "delayed", "leased", "dead"];

    private static readonly TextAttribute s_groupId = new(Contracts.Queues.NewMessage.MaxKeyLength);

    public static async ValueTask<MessageQuery> BindAsync(HttpContext context)
    {
        IQueryCollection query = context.Request.Query;
        var errors = new RequestErrors();
        var found = new MessageQuery(
            ReadState(query, errors),
            PageQuery.ReadLimit(context, errors),
            ReadAfter(query, errors),
            ReadGroup(query, errors)
        );
        errors.ThrowIfAny();
        await context.RequestServices.GetRequiredService<UnreadResponseLimiter>().AcquireSlotAsync(context);
        return found;
    }

    public static void PopulateMetadata(ParameterInfo parameter, EndpointBuilder builder)
    {
        var state = new OpenApiSchema
        {
            Type = JsonSchemaType.String,
            Enum = [.. States.Append(AllStates).Select(state => (JsonNode)state)],
            Default = States[0],
        };
        builder.Metadata.Add(
            new ParameterMetadata(
                ParameterLocation.Query,
                StateParameter,
                "The state of the messages to list. `all` requires `groupId`.",
                state
            )
        );
        builder.Metadata.Add(
            new ParameterMetadata(ParameterLocation.Query, GroupParameter, "List only this message group.", s_groupId.ToSchema())
        );
        builder.Metadata.Add(PageQuery.DescribeLimit());
        builder.Metadata.Add(new LargeResponseMetadata());
        builder.Metadata.Add(
            new ParameterMetadata(
                ParameterLocation.Query,
                PageQuery.AfterParameter,
                "The pagination cursor: the `next` value of the previous page.",
                new() { Type = JsonSchemaType.String, Pattern = Pattern }
            )
        );
    }

    private static MessageState? ReadState(IQueryCollection query, RequestErrors errors)
    {
        string word = PageQuery.ReadOne(query, StateParameter, errors) ?? States[0];
        if (word == AllStates && query.ContainsKey(GroupParameter))
        {
            return null;
        }

        int state = States.ToList().IndexOf(word);
        if (state < 0)
        {
            errors.Add(StateParameter, "must be ready, delayed, leased or dead. With groupId, it may also be all.");
        }

        return (MessageState)Math.Max(0, state);
    }

    private static string? ReadGroup(IQueryCollection query, RequestErrors errors)
    {
        string? groupId = PageQuery.ReadOne(query, GroupParameter, errors);
        if (groupId is not null && s_groupId.FindError(groupId) is { } error)
        {
            errors.Add(GroupParameter, error);
        }

        return groupId;
    }

    private static string ReadAfter(IQueryCollection query, RequestErrors errors)
    {
        string after = PageQuery.ReadOne(query, PageQuery.AfterParameter, errors) ?? "";
        if (!MessageId().IsMatch(after))
        {
            errors.Add(PageQuery.AfterParameter, "must be a message id.");
        }

        return after;
    }

    [GeneratedRegex(Pattern + "(?!\\n)")]
    private static partial Regex MessageId();
}
