using LockService.Recipes.Engine;
using LockService.ZooKeeper;

namespace LockService.Recipes;

/// <summary>
/// What happens at a barrier. Its document tells who is there now, and how many generations have ended; what became of those is read, so that none is missed
/// however fast they follow each other. Used by one thread at a time.
/// </summary>
internal sealed class BarrierFeed(BarrierServices services, string barrier, string path) : Feed<BarrierEvent>(services, path)
{
    /// <summary>Generations read at once. A reader who missed more is told the state instead.</summary>
    private const int MaxMissed = 100;

    /// <summary>What listeners were told last; null for nobody and nothing.</summary>
    private BarrierDocument? _told;
    private GenerationEnd?[] _endings = [];

    protected override BarrierEvent Resync => new(BarrierEventType.Resync, barrier);

    protected override bool IsWanted(string name) => name.Length == 0;

    protected override void Reset(IReadOnlyDictionary<string, NodeData> nodes) => _told = Present(nodes);

    protected override async Task ReadBesidesAsync(
        ZooKeeperClient client,
        IReadOnlyDictionary<string, NodeData> nodes,
        CancellationToken cancellation
    )
    {
        if (Present(nodes) is { } present)
        {
            // A barrier that was forgotten begins with turn 0 of another life.
            long first = _told?.Life == present.Life ? _told.Turn : 0;
            int missed = (int)Math.Clamp(present.Turn - first, 0, MaxMissed + 1);
            IEnumerable<string> ids = Enumerable.Range(0, missed).Select(i => BarrierDocument.IdOf(present.Life, first + i));
            _endings =
                missed > MaxMissed ? [null] : await services.Endings.FindAsync(client, barrier, ids, cancellation).ConfigureAwait(false);
        }
    }

    protected override void TakeIn(WatchEventType type, string name, IReadOnlyDictionary<string, NodeData> nodes)
    {
        foreach (GenerationEnd? ending in _endings)
        {
            if (ending is null)
            {
                Log.Append(Resync);
                _told = null;
                continue;
            }

            TellAttendants(ending.BarrierDocument);
            Log.Append(
                new BarrierEvent(ending.BarrierDocument.IsBroken ? BarrierEventType.Broken : BarrierEventType.Opened, barrier)
                {
                    Generation = BarrierGeneration.Of(barrier, ending),
                }
            );
            _told = ending.BarrierDocument.Next();
        }

        _endings = [];
        if (Present(nodes) is { } present)
        {
            TellAttendants(present);
            _told = present;
        }
    }

    protected override TimeSpan? TellWhatIsDue() => null;

    /// <summary>Tells who has come to a generation, and who has left it, since listeners were told of it.</summary>
    private void TellAttendants(BarrierDocument now)
    {
        IReadOnlyList<string> before = _told?.Id == now.Id ? _told.Names : [];
        Tell(BarrierEventType.Left, before.Except(now.Names));
        Tell(BarrierEventType.Arrived, now.Names.Except(before));

        void Tell(BarrierEventType what, IEnumerable<string> participants)
        {
            foreach (string participant in participants)
            {
                Log.Append(new BarrierEvent(what, barrier) { Participant = participant });
            }
        }
    }

    private static BarrierDocument? Present(IReadOnlyDictionary<string, NodeData> nodes) =>
        nodes.GetValueOrDefault("") is { } node ? BarrierDocument.Parse(node.Data) : null;
}
