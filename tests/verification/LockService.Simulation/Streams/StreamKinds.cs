using System.Text;
using LockService.Recipes.Elections;
using LockService.Recipes.Leases;
using LockService.Recipes.Preview.Configuration.Storage;
using LockService.Recipes.Preview.Groups;
using LockService.Recipes.Semaphores;
using LockService.Store.Feeds;

namespace LockService.Simulation.Streams;

/// <summary>Creates a <see cref="StreamWatcher{TEvent}"/> for each kind of event stream that describes a state.</summary>
internal static class StreamKinds
{
    internal static IStreamWatcher Lock(Cluster cluster, string name)
    {
        return Watch<LeaseEvent>(
            cluster,
            new(
                name,
                (service, after, aborted) => service.Locks.ListenAsync(name, after, aborted),
                (view, next) =>
                    next.State is { } state
                        ? view.Reset(Entries(state))
                        : ApplyLease(view, next.Type, next.Owner!, $"{next.Mode} {next.FencingToken}"),
                async (service, aborted) => View.Of(Entries(await service.Locks.GetAsync(name, aborted)))
            )
        );

        static IEnumerable<(string, string)> Entries(LeaseResourceState state) =>
            state.Holders.Select(holder => (holder.Owner, $"{holder.Mode} {holder.FencingToken}"));
    }

    internal static IStreamWatcher Semaphore(Cluster cluster, string name)
    {
        return Watch<SemaphoreEvent>(
            cluster,
            new(
                name,
                (service, after, aborted) => service.Semaphores.ListenAsync(name, after, aborted),
                (view, next) =>
                    next.State is { } state ? view.Reset(Entries(state)) : ApplyLease(view, next.Type, next.Owner!, $"{next.FencingToken}"),
                async (service, aborted) => View.Of(Entries(await service.Semaphores.GetAsync(name, aborted)))
            )
        );

        static IEnumerable<(string, string)> Entries(SemaphoreState? state) =>
            state?.Holders.Select(holder => (holder.Owner, $"{holder.FencingToken}")) ?? [];
    }

    internal static IStreamWatcher Election(Cluster cluster, string name)
    {
        return Watch<ElectionEvent>(
            cluster,
            new(
                name,
                (service, after, aborted) => service.Elections.ListenAsync(name, after, aborted),
                (view, next) =>
                    next.Type switch
                    {
                        ElectionEventType.Resync => view.Reset(Entries(next.State!)),
                        ElectionEventType.Elected => view.Count == 0 && view.TryAdd(next.Candidate!, Text(next.Value)),
                        ElectionEventType.Proclaimed => view.Replace(next.Candidate!, Text(next.Value)),
                        _ => view.Remove(next.Candidate!),
                    },
                async (service, aborted) => View.Of(Entries(await service.Elections.GetAsync(name, aborted)))
            )
        );

        static IEnumerable<(string, string)> Entries(ElectionState state) =>
            state.Leader is { } leader ? [(leader.Candidate, Text(leader.Value))] : [];
    }

    internal static IStreamWatcher Group(Cluster cluster, string name)
    {
        return Watch<GroupEvent>(
            cluster,
            new(
                name,
                (service, after, aborted) => service.Groups.ListenAsync(name, after, aborted),
                (view, next) =>
                    next.Type switch
                    {
                        GroupEventType.Resync => view.Reset(Entries(next.State!)),
                        GroupEventType.Joined => view.TryAdd(next.Member!, $"{next.Weight}"),
                        GroupEventType.Updated => view.Replace(next.Member!, $"{next.Weight}"),
                        _ => view.Remove(next.Member!),
                    },
                async (service, aborted) => View.Of(Entries(await service.Groups.GetAsync(name, new GroupCondition(), aborted)))
            )
        );

        static IEnumerable<(string, string)> Entries(GroupState state) =>
            state.Members.Select(member => (member.Member, $"{member.Weight}"));
    }

    /// <summary>Watches one key. Its stream may report the removal of a value that it has not reported.</summary>
    internal static IStreamWatcher ConfigKey(Cluster cluster, string key)
    {
        return Watch<ConfigEvent>(
            cluster,
            new(
                key,
                (service, after, aborted) => service.Configuration.ListenAsync(key, name => name == key, after, aborted),
                (view, next) => view.Reset(Entries(next.State ?? next.All?.SingleOrDefault())),
                async (service, aborted) =>
                    View.Of(Entries((await service.Configuration.GetAsync(key, null, null, TimeSpan.Zero, aborted))?.State))
            )
        );

        static IEnumerable<(string, string)> Entries(ConfigState? state) => state is null ? [] : [(state.Key, $"{state.Tag}")];
    }

    private static StreamWatcher<TEvent> Watch<TEvent>(Cluster cluster, StreamKind<TEvent> kind)
        where TEvent : CoordinationEvent => new(cluster, kind);

    private static bool ApplyLease(View view, LeaseEventType type, string owner, string value) =>
        type switch
        {
            LeaseEventType.Acquired => view.TryAdd(owner, value),
            LeaseEventType.Renewed => view.Replace(owner, value),
            LeaseEventType.Released or LeaseEventType.Expired or LeaseEventType.Revoked => view.Remove(owner),
            _ => true,
        };

    private static string Text(ReadOnlyMemory<byte> json) => Encoding.UTF8.GetString(json.Span);
}
