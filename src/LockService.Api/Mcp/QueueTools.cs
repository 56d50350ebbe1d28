using System.Text.Json.Nodes;

namespace LockService.Api.Mcp;

/// <summary>What agents do with queues.</summary>
internal static class QueueTools
{
    private static readonly ToolArgument s_queue = new("queue", "string", "The queue. Agree on names, such as reviews.")
    {
        IsRequired = true,
    };

    private static readonly ToolArgument s_leaseId = new("leaseId", "string", "That of the message, from the answer of dequeue_message.")
    {
        IsRequired = true,
        Put = (request, value) => request.Body["leaseIds"] = new JsonArray(value),
    };

    internal static IReadOnlyList<AgentTool> All { get; } =
    [
        new("enqueue_message", HttpMethods.Post, "/v1/queues/{queue}/enqueue")
        {
            Description =
                "Put work into a queue for another agent. It is done by one of them, and comes back into the queue if that one gives up or dies.",
            Arguments =
            [
                s_queue,
                new("body", "string", "The work: all that another agent needs to know. At most 256 KiB.") { IsRequired = true },
                new("delayMs", "integer", "How long nobody gets it yet, in milliseconds."),
                ToolArgument.Key,
            ],
        },
        new("dequeue_message", HttpMethods.Post, "/v1/queues/{queue}/dequeue")
        {
            Description = """
                Take the next piece of work from a queue. Nobody else gets it for leaseMs. If you are done, call ack_message: it is removed. If you cannot do it, call nack_message: another agent gets it.
                If you do neither in time, another agent gets it, too, and the work is done twice. Call extend_message when you need longer.
                """,
            Arguments =
            [
                s_queue,
                new("leaseMs", "integer", "How long the work is yours, in milliseconds: 500 to 86400000.")
                {
                    Default = ToolArgument.LeaseMs,
                },
                ToolArgument.Wait("How long to wait if the queue is empty, in milliseconds: 0 to 50000. Call again to go on waiting."),
            ],
            Hint =
                "If messages is empty, there was no work in time. Otherwise do the work, and call ack_message or nack_message with its leaseId before leaseMs is over, or extend_message.",
        },
        new("extend_message", HttpMethods.Post, "/v1/queues/{queue}/extend")
        {
            Description = "Keep a piece of work that you have taken and that takes longer.",
            Arguments =
            [
                s_queue,
                s_leaseId,
                new("leaseMs", "integer", "How long the work is yours from now on, in milliseconds. As long as before if left out."),
            ],
        },
        new("ack_message", HttpMethods.Post, "/v1/queues/{queue}/ack")
        {
            Description = "Say that a piece of work is done. It is removed from the queue.",
            Arguments = [s_queue, s_leaseId],
        },
        new("nack_message", HttpMethods.Post, "/v1/queues/{queue}/nack")
        {
            Description = "Give back a piece of work that you cannot do. It goes to its old place in the queue.",
            Arguments =
            [
                s_queue,
                s_leaseId,
                new("delayMs", "integer", "How long nobody gets it, in milliseconds."),
                new("reason", "string", "Why you cannot do it, for people who look at the queue."),
            ],
        },
    ];
}
