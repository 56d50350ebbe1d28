using LockService.Client;
using LockService.Client.Calls;
using LockService.Contracts.Locks;

namespace LockService.Cli.Commands;

/// <summary>
/// Revokes leases by their holder ids or fencing tokens. The stuck holder may finish at any moment, and a revocation that names no lease
/// would then hit the next holder. So only <c>--force</c> sends one.
/// </summary>
/// <typeparam name="TState">The resource's state.</typeparam>
/// <param name="Name">The resource's name, for messages.</param>
/// <param name="Method">The revocation's HTTP method.</param>
/// <param name="Path">The revocation's path.</param>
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
    /// <summary>A state lists at most this many holders and this many delays, and a request can name as many.</summary>
    private const int PageSize = 100;

    /// <summary>Twice what the most holders of a resource need. Readers that keep arriving could otherwise keep the command running.</summary>
    private const int MaxPages = 100;

    /// <summary>Ends the leases that the options name, or else those that exist now. With <c>--json</c>, prints a state that it has read.</summary>
    /// <returns>What was ended; nothing if the resource has no holder.</returns>
    /// <exception cref="LockServiceException">The resource has only other holders, or the request failed.</exception>
    /// <exception cref="InvalidOperationException">Only some of the leases were revoked.</exception>
    internal async Task<Holder[]> RunAsync(CommandContext context, long? token)
    {
        string? id = context.Get(Holder.IdOption);
        if (id is not null && token is not null)
        {
            throw new ArgumentException("--holder-id cannot be combined with --fencing-token.");
        }

        if (id is null && token is null && context.Get(Holder.ForceOption))
        {
            // No read comes first, because the record may be unreadable.
            await TryRevokeAsync(context, Path);
            TState after = await ReadAsync();
            context.Print(after);
            Holder[] all = [new("any holders that it had", Token: null)];
            ThrowIfAny([.. HoldersOf(after).Where(holder => holder.IsForeign)], all);
            return all;
        }

        TState state = await ReadAsync();
        context.Print(state);
        if (id is null && token is null)
        {
            return await RevokeCurrentAsync(context, state);
        }

        var wanted = new Holder("its holder or delay", token, id);
        if (!await TryRevokeAsync(context, wanted.AddTo(Path)))
        {
            ThrowIfAny([.. HoldersOf(await ReadAsync())], revoked: []);
            return [];
        }

        // The state lists only the first holders.
        return [.. HoldersOf(state).Where(holder => id is null ? holder.Token == token : holder.Id == id).DefaultIfEmpty(wanted)];
    }

    private async Task<Holder[]> RevokeCurrentAsync(CommandContext context, TState state)
    {
        // The delays come first, so that those which the revocations start are spared.
        Holder[] delays = await RevokePagesAsync(context, state, holder => holder.IsDelay);
        Holder[] leases = await RevokePagesAsync(context, state, holder => !holder.IsDelay && !holder.IsForeign);
        Holder[] revoked = [.. leases, .. delays];
        if (revoked.Length == 0)
        {
            ThrowIfAny([.. HoldersOf(await ReadAsync())], revoked);
        }

        ThrowIfAny([.. HoldersOf(state).Where(holder => holder.IsForeign)], revoked);
        return revoked;
    }

    /// <summary>
    /// Revokes pages until the state lists all that remain. The first holder is spared meanwhile: as long as it holds, the resource cannot
    /// change hands, so the next read shows no successor.
    /// </summary>
    private async Task<Holder[]> RevokePagesAsync(CommandContext context, TState state, Func<Holder, bool> isWanted)
    {
        List<Holder> revoked = [];
        Holder[] page = [.. HoldersOf(state).Where(isWanted)];
        for (int pages = 1; page.Length >= PageSize; pages++)
        {
            Holder spared = page[0];
            await RevokeAsync(page[1..]);
            page = [.. HoldersOf(await ReadAsync()).Where(isWanted)];
            if (!page.Contains(spared) || pages == MaxPages)
            {
                ThrowIfAny(page, [.. revoked]);
            }
        }

        await RevokeAsync(page);
        return [.. revoked];

        async Task RevokeAsync(Holder[] holders)
        {
            if (holders.Length > 0 && await TryRevokeAsync(context, holders.Aggregate(Path, (path, holder) => holder.AddTo(path))))
            {
                revoked.AddRange(holders);
            }
        }
    }

    private void ThrowIfAny(Holder[] remaining, Holder[] revoked)
    {
        if (remaining.Length == 0)
        {
            return;
        }

        string held = $"{Name} is now held by {Holder.Describe(remaining)}.";
        throw revoked.Length == 0
            ? CommandContext.Changed(held)
            : new InvalidOperationException($"revoked {Holder.Describe(revoked)}, but {held}");
    }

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
