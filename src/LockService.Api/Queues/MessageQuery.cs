using System.Reflection;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using LockService.Api.Problems;
using LockService.Api.Requests;
using LockService.Contracts;
using LockService.Recipes;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.OpenApi;

namespace LockService.Api.Queues;

/// <summary>Which messages of a queue are to be shown.</summary>
/// <param name="State">In which state.</param>
/// <param name="Limit">1 to 1000 messages.</param>
/// <param name="After">The id of the message behind which the page begins; empty for the first page.</param>
internal readonly partial record struct MessageQuery(MessageState State, int Limit, string After) : IEndpointParameterMetadataProvider
{
    private const string StateParameter = "state";

    /// <summary>What a message's id looks like; empty for none.</summary>
    private const string Pattern = "^([0-9a-f]{16}-[0-9]-[0-9]{1,19}(-[0-9]{1,19}(-[0-9a-f]{16})?)?)?$";

    /// <summary>The states in the words of the contract.</summary>
    internal static readonly IReadOnlyList<string> States = ["ready", "delayed", "leased", "dead"];

    public static async ValueTask<MessageQuery> BindAsync(HttpContext context)
    {
        IQueryCollection query = context.Request.Query;
        var errors = new RequestErrors();
        var found = new MessageQuery(ReadState(query, errors), PageQuery.ReadLimit(query, errors), ReadAfter(query, errors));
        if (!errors.None)
        {
            throw new ProblemException(new InvalidRequest(errors));
        }

        await context.RequestServices.GetRequiredService<TakeTurnForLongAnswer>()(context);
        return found;
    }

    public static void PopulateMetadata(ParameterInfo parameter, EndpointBuilder builder)
    {
        var state = new OpenApiSchema
        {
            Type = JsonSchemaType.String,
            Enum = [.. States.Select(one => (JsonNode)one)],
            Default = States[0],
        };
        builder.Metadata.Add(new ParameterMetadata(ParameterLocation.Query, StateParameter, "In which state.", state));
        builder.Metadata.Add(PageQuery.DescribeLimit());
        builder.Metadata.Add(new AnswersAtLength());
        builder.Metadata.Add(
            new ParameterMetadata(
                ParameterLocation.Query,
                PageQuery.AfterParameter,
                "The message behind which to begin: `next` of the page before.",
                new() { Type = JsonSchemaType.String, Pattern = Pattern }
            )
        );
    }

    private static MessageState ReadState(IQueryCollection query, RequestErrors errors)
    {
        int state = States.ToList().IndexOf(PageQuery.ReadOne(query, StateParameter, errors) ?? States[0]);
        if (state < 0)
        {
            errors.Add(StateParameter, "must be ready, delayed, leased or dead.");
        }

        return (MessageState)Math.Max(0, state);
    }

    private static string ReadAfter(IQueryCollection query, RequestErrors errors)
    {
        string after = PageQuery.ReadOne(query, PageQuery.AfterParameter, errors) ?? "";
        if (!MessageId().IsMatch(after))
        {
            errors.Add(PageQuery.AfterParameter, "must be the id of a message.");
        }

        return after;
    }

    [GeneratedRegex(Pattern + "(?!\\n)")]
    private static partial Regex MessageId();
}
