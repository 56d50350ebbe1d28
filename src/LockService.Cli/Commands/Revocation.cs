using LockService.Cli.Output;
using LockService.Client;
using LockService.Client.Calls;
using LockService.Contracts;
using LockService.Contracts.Locks;

namespace LockService.Cli.Commands;

/// <summary>
/// Revokes a lease, or ends a delay, by its holder id or fencing token. A revocation that names no lease would hit whichever client holds
/// the resource by then, for example after another operator has revoked the stuck one. So only <c>--force</c> sends one.
/// </summary>
/// <typeparam name="TState">The resource's state.</typeparam>
/// <param name="Name">The resource's name, for messages.</param>
/// <param name="ReadAsync">Reads the resource.</param>
/// <param name="HoldersOf">Lists the leases and delays that the command may end.</param>
internal sealed record Revocation<TState>(
    string Name,
    HttpMethod Method,
    string Path,
    Func<Task<TState>> ReadAsync,
    Func<TState, IEnumerable<Holder>> HoldersOf
)
{
    /// <summary>
    /// The subcommand to suggest for a holder or a delay, such as <c>lock force-release</c>. Null if the path names a single holder, so
    /// that the command needs no id or token.
    /// </summary>
    internal required string? Subcommand { get; init; }

    /// <summary>Ends the lease or delay that the options name. With <c>--json</c>, prints a state that it has read.</summary>
    /// <returns>What was ended; nothing if the resource has no holder.</returns>
    /// <exception cref="LockServiceException">The resource has only holders that were not named, or the request failed.</exception>
    /// <exception cref="InvalidOperationException">A holder remains that cannot be revoked.</exception>
    internal async Task<Holder[]> RunAsync(CommandContext context, long? token)
    {
        string? id = context.Get(Holder.IdOption);
        if (id is not null && token is not null)
        {
            throw new ArgumentException("--holder-id cannot be combined with --fencing-token or --term.");
        }

        if (id is null && token is null && context.Get(Holder.ForceOption))
        {
            return await RevokeAnyAsync(context);
        }

        TState state = await ReadAsync();
        context.Print(state);
        Holder[] current = [.. HoldersOf(state)];
        if (Subcommand is null)
        {
            token ??= current.FirstOrDefault()?.Token;
        }

        if (id is null && token is null)
        {
            ThrowIfAny(current);
            return [];
        }

        var wanted = new Holder("its holder or delay", token, id);
        if (!await TryRevokeAsync(context, wanted.AddTo(Path)))
        {
            ThrowIfAny([.. HoldersOf(await ReadAsync())]);
            return [];
        }

        // The state lists only the first holders.
        return [.. current.Where(holder => id is null ? holder.Token == token : holder.Id == id).DefaultIfEmpty(wanted)];
    }

    /// <summary>Reports how long the resource's delays last, and how to end them.</summary>
    internal async Task ReportDelaysAsync()
    {
        Holder[] delays;
        try
        {
            delays = [.. HoldersOf(await ReadAsync()).Where(holder => holder.IsDelay).OrderByDescending(delay => delay.RemainingMs)];
        }
        catch (LockServiceException e)
        {
            // The revocation has succeeded, so the command must not fail. A semaphore may have been deleted with its last lease.
            if (e.Code != ErrorCodes.NotFound)
            {
                ErrorOutput.Write($"could not read the delays of {Name}: {e.Message}");
            }

            return;
        }

        foreach (Holder delay in delays.Take(HolderFormatter.Named))
        {
            ErrorOutput.Write(
                $"{delay.Owner}'s former lease of {Name} still blocks others for {ResourceKind.Time(delay.RemainingMs)}. "
                    + $"If {delay.Owner} has stopped, end the wait:\n  {CommandFor(delay)}"
            );
        }

        if (delays.Length > HolderFormatter.Named)
        {
            ErrorOutput.Write($"{Name} has further delays, which 'get' shows.");
        }
    }

    private async Task<Holder[]> RevokeAnyAsync(CommandContext context)
    {
        // No read comes first, because the record may be unreadable.
        await TryRevokeAsync(context, Path);
        TState after = await ReadAsync();
        context.Print(after);
        Holder[] all = [new("any holders that it had", Token: null)];
        Holder[] foreign = [.. HoldersOf(after).Where(holder => holder.IsForeign)];
        if (foreign.Length > 0)
        {
            throw new InvalidOperationException($"revoked {Holder.Describe(all)}, but {Name} is now held by {Holder.Describe(foreign)}.");
        }

        return all;
    }

    /// <summary>Reports the holders that the command did not name, with the command for each.</summary>
    private void ThrowIfAny(Holder[] holders)
    {
        if (holders.Length == 0)
        {
            return;
        }

        string held = $"{Name} is now held by {Holder.Describe(holders)}.";
        Holder[] revocable = [.. holders.Where(holder => !holder.IsForeign).Take(HolderFormatter.Named)];
        if (Subcommand is null || revocable.Length == 0)
        {
            throw CommandContext.Changed(held);
        }

        // The error's code is appended to the last line, so that line must not be a command.
        string commands = string.Concat(revocable.Select(holder => $"  {CommandFor(holder)}\n"));
        throw CommandContext.Changed(
            $"{held} Name the holder or delay to end:\n{commands}First check that it is the one that you mean, and not its successor."
        );
    }

    private string CommandFor(Holder holder) => $"lockctl {Subcommand} {UsageError.Quote(Name)} {holder.ToOption()}";

    private async Task<bool> TryRevokeAsync(CommandContext context, string path)
    {
        try
        {
            bool force = context.Get(Holder.ForceOption);
            return await context.Client.Calls.RevokeAsync(Method, path, force, context.Get(CommonOptions.Reason), CancellationToken.None);
        }
        catch (LockServiceException e) when (e.Code == LockErrorCodes.InUse)
        {
            string detail =
                $"Nothing was changed: several holders of {Name} share that token. Pass one's --holder-id, or add --force for all.";
            throw new LockServiceException(e.Problem with { Detail = detail });
        }
    }
}
