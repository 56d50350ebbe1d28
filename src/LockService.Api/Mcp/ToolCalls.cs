using System.Text.Json;
using System.Text.Json.Nodes;
using LockService.Api.Guards;
using LockService.Api.Problems;
using LockService.Api.Requests;
using LockService.Api.Sockets;
using LockService.Contracts;
using Microsoft.AspNetCore.Http.Features;
using ModelContextProtocol.Protocol;

namespace LockService.Api.Mcp;

/// <summary>Lists the tools, and carries out calls of them.</summary>
internal static class ToolCalls
{
    private static readonly Dictionary<string, AgentTool> s_tools = new[] { LockTools.All, QueueTools.All, NoteTools.All }
        .SelectMany(tools => tools)
        .ToDictionary(tool => tool.Name, StringComparer.Ordinal);

    /// <summary>What an agent should do about a problem, by its code. <c>docs/errors.md</c> says the same to programs.</summary>
    private static readonly Dictionary<string, string> s_advice = new(StringComparer.Ordinal)
    {
        [LockErrorCodes.Held] =
            "Do not start the work. Call again with waitMs, or do something else first. If it is your own lock, use the leaseId that you were given; without it, wait for remainingMs.",
        [ErrorCodes.LeaseLost] =
            "You no longer have this. If you have not given it back yourself, stop: somebody else may be at work. See what has changed before you take it again.",
        [ErrorCodes.PreconditionFailed] =
            "Nothing was written: the note has changed since you read it, or there is one already. Call read_note, add your change to what it says now, and write that with its etag.",
        [ErrorCodes.InvalidRequest] = "Nothing was done. Correct what errors names, and call again.",
        [ErrorCodes.Forbidden] =
            "Nothing was done, and calling again will not help. Tell the person you work for that the permission in missing is needed.",
        [ErrorCodes.OutcomeUnknown] = "Perhaps it was done. Call again with the same key, or look first.",
    };

    /// <summary>The wire is for programs, but this text is for agents.</summary>
    private static readonly JsonSerializerOptions s_readable = new() { Encoder = ContractJson.Options.Encoder };

    internal static ListToolsResult List() => new() { Tools = [.. s_tools.Values.Select(tool => tool.ToProtocol())] };

    /// <summary>Carries out one call.</summary>
    /// <param name="asked">The call.</param>
    /// <param name="pipeline">What serves requests.</param>
    /// <param name="context">The request that the call came with.</param>
    internal static async ValueTask<CallToolResult> CallAsync(CallToolRequestParams? asked, RequestPipeline pipeline, HttpContext context)
    {
        try
        {
            var errors = new RequestErrors();
            AgentTool? tool = s_tools.GetValueOrDefault(asked?.Name ?? "");
            ToolRequest? request = tool?.ToRequest(asked!.Arguments ?? new Dictionary<string, JsonElement>(), errors);
            if (request is null)
            {
                errors.Add("tool", $"must be one of {string.Join(", ", s_tools.Keys)}.");
            }

            ToolAnswer answer = errors.None
                ? await request!.SendAsync(pipeline, context)
                : throw new ProblemException(new InvalidRequest(errors));
            if (answer.Body.Length > UnreadAnswers.LongBytes)
            {
                await context.Features.GetRequiredFeature<CallerTurn>().TakeAsync(Timeout.InfiniteTimeSpan, context.RequestAborted);
            }

            return ToResult(answer.ToJson(), answer.IsError, tool!.Hint);
        }
        catch (Exception e) when (!context.RequestAborted.IsCancellationRequested)
        {
            // The package would tell neither the agent nor the log what went wrong.
            ProblemResult problem = context.RequestServices.GetRequiredService<ProblemMapper>().FromException(context, e);
            return ToResult(JsonNode.Parse(problem.ToJson(context.TraceIdentifier))!.AsObject(), isError: true, hint: null);
        }
    }

    private static CallToolResult ToResult(JsonObject answer, bool isError, string? hint)
    {
        if ((isError ? s_advice.GetValueOrDefault((string)answer["code"]!) : hint) is { } text)
        {
            answer["hint"] = text;
        }

        // Twice, since not all clients show agents what is structured.
        return new CallToolResult
        {
            IsError = isError,
            StructuredContent = JsonSerializer.SerializeToElement(answer),
            Content = [new TextContentBlock { Text = answer.ToJsonString(s_readable) }],
        };
    }
}
