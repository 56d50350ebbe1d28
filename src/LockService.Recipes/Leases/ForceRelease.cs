using System.Globalization;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;
using LockService.Recipes.Store.Idempotency;
using LockService.ZooKeeper;
using Microsoft.Extensions.Logging;

namespace LockService.Recipes.Leases;

/// <summary>Ends every lease on a resource at once, and a lock delay. Waiters keep their places, and the next ones get what becomes free.</summary>
/// <remarks>
/// A lease that is on other locks, too, ends on all of them. Only those are meant that were there at the first look: a later holder may have got the lock meanwhile.
/// </remarks>
internal sealed partial class ForceRelease(
    LeaseServices services,
    LeaseResource resource,
    ForceReleaseOptions options,
    OutcomeRecord? record
)
{
    /// <summary>Leases that one write ends, so that it stays far below the 1 MiB that ZooKeeper takes.</summary>
    private const int MaxAtOnce = 100;

    /// <summary>Owners that a line of the log names.</summary>
    private const int MaxNamed = 20;

    internal async Task RunAsync(Deadline deadline)
    {
        LeaseQueue queue = await services.Of(resource.Kind).ReadAsync(resource.Name, CancellationToken.None).ConfigureAwait(false);
        Victim[][] all = [.. (await FindAsync(queue.Holders, deadline).ConfigureAwait(false)).Chunk(MaxAtOnce)];
        for (int i = 0; i < all.Length; i++)
        {
            try
            {
                await EndAsync(all[i], i == all.Length - 1 ? record : null, deadline).ConfigureAwait(false);
            }
            catch (StoreUnavailableException e) when (i > 0)
            {
                throw new EffectUnknownException("Of very many leases some were ended, and others may not have been.", e);
            }
        }

        if (record is { IsDone: false, Refusal: ErrorCode.Ok })
        {
            // There was nobody. Its repetition must not end the lease of who came later.
            var unit = new AtomicWrite(resource.Path);
            record.AddTo(unit, "true"u8);
            await services.Lanes.CommitAsync(unit, deadline, CancellationToken.None).ConfigureAwait(false);
        }
    }

    /// <summary>The leases of the holders, each with all that it is on.</summary>
    private async Task<Victim[]> FindAsync(IReadOnlyList<Holder> holders, Deadline deadline)
    {
        LeaseRecord?[] records = await ReadAsync([.. holders.Select(one => resource.Child(one.Node))], deadline).ConfigureAwait(false);
        LeaseRecord?[] primaries = await ReadAsync(
                [
                    .. holders.Zip(records, (one, read) =>
                        (read?.Primary is { } primary ? resource.Beside(primary) : resource).Child(one.Node)
                    ),
                ],
                deadline
            )
            .ConfigureAwait(false);
        return [.. holders.Zip(primaries, (holder, lease) => new Victim(holder, lease))];
    }

    private async Task<LeaseRecord?[]> ReadAsync(string[] paths, Deadline deadline) =>
        [
            .. (
                await services
                    .Store.ReadAsync((client, token) => services.Reads.GetDataAsync(client, paths, latest: false, token), deadline)
                    .ConfigureAwait(false)
            ).Select(node => node is null ? null : LeaseRecord.Parse(node.Data)),
        ];

    private async Task EndAsync(Victim[] victims, OutcomeRecord? withRecord, Deadline deadline)
    {
        string[] names = [.. victims.SelectMany(one => one.Names).Append(resource.Name).Distinct().Order(StringComparer.Ordinal)];
        var endings = victims.ToDictionary(
            one => one.Holder.Node,
            one =>
                names
                    .Select(name => new Ending(one.Holder.Node, LockEventType.Broken)
                    {
                        Delay = one.Lease is { DelayMs: > 0 } lease ? services.DelayAfter(lease) : null,
                        IsSecondary = name != (one.Names.FirstOrDefault() ?? resource.Name),
                    })
                    .ToArray()
        );
        Victim[] ended = [];
        await services
            .ChangeAsync(
                [.. names.Select(name => resource.Beside(name))],
                queues =>
                {
                    LeaseQueue own = queues[Array.IndexOf(names, resource.Name)];
                    ended = Array.FindAll(victims, one => own.HolderOf(one.Holder.Node) is not null);
                    return ended.Length == 0
                        ? queues
                        :
                        [
                            .. queues.Select(
                                (queue, i) => ended.Aggregate(queue, (left, one) => left.End(endings[one.Holder.Node][i])).Advance()
                            ),
                        ];
                },
                deadline,
                withRecord
            )
            .ConfigureAwait(false);
        if (ended.Length > 0)
        {
            string reason = options.Reason is null ? "none given" : Printable(options.Reason);
            Log.Released(services.Logger, resource.Kind.Name, resource.Name, Printable(options.Caller), reason, Describe(ended));
        }
    }

    private static string Describe(Victim[] victims)
    {
        IEnumerable<string> named = victims
            .Take(MaxNamed)
            .Select(one =>
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"{(one.Holder.IsDelay ? "lock delay after " : "")}'{Printable(one.Holder.Owner)}'{(one.Lease?.Principal is { } principal ? $" of {principal}" : "")} ({one.Holder.Mode.ToString().ToLowerInvariant()}, token {one.Holder.Token})"
                )
            );
        string all = string.Join(", ", named);
        return victims.Length <= MaxNamed
            ? all
            : string.Create(CultureInfo.InvariantCulture, $"{all} and {victims.Length - MaxNamed} more");
    }

    /// <summary>One line stays one line, whatever callers have called themselves.</summary>
    private static string Printable(string text) => string.Concat(text.Select(c => char.IsControl(c) ? $"\\u{(int)c:x4}" : c.ToString()));

    /// <param name="Holder">As it is in the queue.</param>
    /// <param name="Lease">The lease's record; null if it has ended, or was removed past the service.</param>
    private sealed record Victim(Holder Holder, LeaseRecord? Lease)
    {
        /// <summary>All locks that the lease is on; none if it is on this resource alone.</summary>
        internal IEnumerable<string> Names => Lease?.Locks?.Select(one => one.Name) ?? [];
    }

    private static partial class Log
    {
        [LoggerMessage(
            50,
            LogLevel.Warning,
            "The {Kind} '{Name}' was force-released by {Caller}, reason: {Reason}; it was held by {Holders}"
        )]
        internal static partial void Released(ILogger logger, string kind, string name, string caller, string reason, string holders);
    }
}
