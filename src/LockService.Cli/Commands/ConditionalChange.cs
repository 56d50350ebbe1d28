using LockService.Client;
using LockService.Client.Calls;
using LockService.Contracts;

namespace LockService.Cli.Commands;

/// <summary>Changes a resource only in the state that the operator saw, so that a concurrent change is never overwritten.</summary>
internal static class ConditionalChange
{
    /// <summary>Reads the resource, and sends a request that is conditional on the state that was read.</summary>
    /// <param name="readAsync">Reads the resource, or throws if it does not exist.</param>
    /// <param name="createCall">Creates the request, or returns null if the state is not the one that the operator expects.</param>
    /// <param name="describe">Describes a state in one sentence.</param>
    /// <exception cref="LockServiceException">The state has changed. The error describes the new state.</exception>
    internal static async Task<CallResult> SendAsync<TState>(
        CommandContext context,
        Func<Task<TState>> readAsync,
        Func<TState, Call?> createCall,
        Func<TState, string> describe
    )
    {
        TState state = await readAsync();
        if (createCall(state) is { } call)
        {
            CallResult result = await context.Client.Calls.SendAsync(call, CancellationToken.None);
            if (result.Problem?.Code != ErrorCodes.PreconditionFailed)
            {
                return result;
            }

            state = await readAsync();
        }

        throw CommandContext.Changed(describe(state));
    }
}
