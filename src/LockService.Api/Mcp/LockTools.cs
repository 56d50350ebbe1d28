using System.Text.Json.Nodes;

namespace LockService.Api.Mcp;

/// <summary>What agents do with locks.</summary>
internal static class LockTools
{
    private static readonly ToolArgument s_name = new("name", "string", "The lock. Agree on names, such as repo:shop or machine:gpu-1.")
    {
        IsRequired = true,
    };

    private static readonly ToolArgument s_leaseId = new("leaseId", "string", "From the answer of acquire_lock.") { IsRequired = true };

    /// <summary>Without it a renewal gives as much as there was.</summary>
    private static readonly ToolArgument s_ttl = new(
        "ttlMs",
        "integer",
        "How long the lock is yours from this call on, in milliseconds: 500 to 86400000. Longer than your longest command."
    );

    internal static IReadOnlyList<AgentTool> All { get; } =
    [
        new("acquire_lock", HttpMethods.Post, "/v1/locks/{name}/acquire")
        {
            Description = """
                Take a lock before you work on something that others must not touch meanwhile: a branch, a test machine, a deployment. If somebody else has it, you are told who, what for, and for how long at most.
                Do not start the work without the lock. The lock is yours for ttlMs. Then it ends by itself, and others get it. Renew it in time with renew_lock, and release it with release_lock.
                """,
            Arguments =
            [
                s_name,
                new("owner", "string", "Who you are, unlike all others: program, machine and task, such as agent@build-3:fix-login.")
                {
                    IsRequired = true,
                },
                new("purpose", "string", "What you need the lock for, in a few words. Others see it.")
                {
                    IsRequired = true,
                    Put = (request, value) => request.Body["metadata"] = new JsonObject { ["purpose"] = value },
                },
                s_ttl with
                {
                    Default = ToolArgument.LeaseMs,
                },
                ToolArgument.Wait(
                    "How long to wait in the queue if somebody else has the lock, in milliseconds: 0 to 50000. Call again to go on waiting."
                ),
                new("leaseId", "string", "Only if you have this lock already: your own lease. You get it back, renewed."),
            ],
            Hint =
                "The lock is yours until ttlMs after your call, plus waitedMs. Call renew_lock before that, and before long commands. Call release_lock when you are done. "
                + "Hand fencingToken to programs that can refuse lower ones.",
        },
        new("renew_lock", HttpMethods.Post, "/v1/locks/{name}/renew")
        {
            Description =
                "Keep a lock that you have: it is yours for ttlMs from now on. Do this before half of the time is over, and before each command that may take long. If the lease is lost, stop: somebody else may have the lock.",
            Arguments = [s_name, s_leaseId, s_ttl],
            Hint = "The lock is yours until ttlMs after this call. Renew it again before that.",
        },
        new("release_lock", HttpMethods.Post, "/v1/locks/{name}/release")
        {
            Description = "Give a lock back as soon as you are done. Whoever waits for it gets it at once.",
            Arguments = [s_name, s_leaseId],
            Hint = "The lock is no longer yours.",
        },
        new("list_locks", HttpMethods.Get, "/v1/locks")
        {
            Description =
                "See which locks are held, by whom, what for (metadata.purpose), for how long at most (remainingMs), and how many wait (queueLength). A lock that is not listed is free.",
            Arguments = ToolArgument.Page("locks"),
        },
    ];
}
