using System.Text.Json;
using System.Text.Json.Serialization;
using LockService.Recipes.Engine;
using LockService.Recipes.Store;

namespace LockService.Recipes;

/// <summary>Who is at a barrier: one generation of participants, and what it waits for. Never changes; each change makes another one.</summary>
/// <param name="Life">Random, new whenever the barrier was forgotten.</param>
/// <param name="Turn">Counts the generations of this life from 0.</param>
internal sealed record BarrierDocument(string Life, long Turn)
{
    /// <summary>How many participants make a generation; nothing as long as none is there.</summary>
    public int Parties { get; init; }

    /// <summary>In the order of their arrival.</summary>
    public IReadOnlyList<Attendant> Attendants { get; init; } = [];

    /// <summary>Whether the generation was sent away instead of being let through.</summary>
    public bool IsBroken { get; init; }

    /// <summary>Names the generation; never used twice.</summary>
    internal string Id => IdOf(Life, Turn);

    internal bool IsEmpty => Attendants.Count == 0;

    internal IEnumerable<Participant> Callers => Attendants.SelectMany(attendant => attendant.Callers);

    internal IReadOnlyList<string> Names => [.. Attendants.Select(attendant => attendant.Participant)];

    internal static string IdOf(string life, long turn) => FormattableString.Invariant($"{life}-{turn}");

    internal static BarrierDocument New() => new(Chance.Hex(16), 0);

    /// <summary>The next generation, in which nobody is yet.</summary>
    internal BarrierDocument Next() => new(Life, Turn + 1);

    /// <summary>With a caller, for whom the participant is there; its data are now those of this caller.</summary>
    internal BarrierDocument With(int parties, string participant, string? principal, byte[] data, Participant caller)
    {
        Attendant? known = Find(participant);
        IEnumerable<Participant> others = (known?.Callers ?? []).Where(one => one.Id != caller.Id);
        var attendant = new Attendant(participant, data, [.. others, caller]) { Principal = principal };
        return this with
        {
            Parties = parties,
            Attendants = known is null ? [.. Attendants, attendant] : [.. Attendants.Select(one => one == known ? attendant : one)],
        };
    }

    /// <summary>Without some callers. A participant for whom nobody waits any more has left.</summary>
    internal BarrierDocument Without(Func<Participant, bool> gone) =>
        !Callers.Any(gone)
            ? this
            : this with
            {
                Attendants =
                [
                    .. Attendants
                        .Select(one => one with { Callers = [.. one.Callers.Where(caller => !gone(caller))] })
                        .Where(one => one.Callers.Count > 0),
                ],
            };

    internal Attendant? Find(string participant) => Attendants.FirstOrDefault(one => one.Participant == participant);

    internal bool Has(string callerId) => Callers.Any(caller => caller.Id == callerId);

    internal byte[] ToBytes() => JsonSerializer.SerializeToUtf8Bytes(this, BarrierDocumentJson.Default.BarrierDocument);

    /// <returns>Null if the data is something else.</returns>
    internal static BarrierDocument? Parse(ReadOnlyMemory<byte> data) =>
        StoredJson.Parse(data, BarrierDocumentJson.Default.BarrierDocument);
}

/// <summary>A participant who is there.</summary>
/// <param name="Participant">The name.</param>
/// <param name="Data">What the others are to see, as JSON.</param>
/// <param name="Callers">The requests that wait for it, one at least.</param>
internal sealed record Attendant(string Participant, byte[] Data, IReadOnlyList<Participant> Callers)
{
    /// <summary>Who the latest of them has proved to be; null if nobody had to.</summary>
    public string? Principal { get; init; }
}

/// <summary>A request that waits at a barrier.</summary>
/// <param name="Id">Random.</param>
/// <param name="Place">Where it waits: see <see cref="Presence"/>.</param>
internal sealed record Participant(string Id, string Place)
{
    /// <summary>The record that the request leaves when it is let through, below the node of all records; null if it has no key.</summary>
    public string? Record { get; init; }

    /// <summary>What the record begins with.</summary>
    public byte[]? Fingerprint { get; init; }
}

/// <summary>Barriers as documents. One in which nobody is has no content worth keeping, but goes on counting until it is forgotten.</summary>
internal static class BarrierKind
{
    internal static DocumentKind<BarrierDocument?, BarrierStep> Instance { get; } =
        new("barriers", BarrierDocument.Parse, content => content!.ToBytes(), BarrierDocumentJson.Default.BarrierStep)
        {
            IsVacant = content => content is null or { IsEmpty: true },
            // One with a thousand participants has some hundred KiB.
            ReadAtOnce = 20,
        };
}

/// <summary>What a change of a barrier tells. Of a request under a key only the generation is recorded, behind which the caller was let through.</summary>
/// <param name="Generation">The generation's id.</param>
[method: JsonConstructor]
internal readonly record struct BarrierStep(string Generation)
{
    internal BarrierStep(ParticipantState state, BarrierDocument seen)
        : this(seen.Id) => (State, Seen) = (state, seen);

    internal ParticipantState State { get; }

    /// <summary>The generation after the change; if somebody has left, before it.</summary>
    internal BarrierDocument? Seen { get; }

    internal byte[] ToBytes() => JsonSerializer.SerializeToUtf8Bytes(this, BarrierDocumentJson.Default.BarrierStep);

    internal static BarrierStep Parse(ReadOnlyMemory<byte> json) =>
        JsonSerializer.Deserialize(json.Span, BarrierDocumentJson.Default.BarrierStep);
}

/// <summary>Where a caller is after a step.</summary>
internal enum ParticipantState
{
    /// <summary>It is there, and others are missing.</summary>
    Waiting,

    /// <summary>It was the last one, and all are let through.</summary>
    Through,

    /// <summary>It is not there: others are missing, and it has no time to wait, or has left.</summary>
    Missing,

    /// <summary>The generation that it was in is over, or it was taken for gone.</summary>
    Over,

    /// <summary>It is not known whether all who are there still are: that has to be found out first.</summary>
    Doubtful,

    /// <summary>Those who are there wait for another number of participants.</summary>
    OtherParties,

    /// <summary>Another principal is there under its name.</summary>
    NameTaken,

    /// <summary>Its key is that of another request which waits there.</summary>
    KeyTaken,

    /// <summary>It is not there, but the same request is, sent through another instance: that one has yet to be answered.</summary>
    Repeated,

    /// <summary>Too many requests wait there.</summary>
    Crowded,
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault
)]
[JsonSerializable(typeof(BarrierDocument))]
[JsonSerializable(typeof(BarrierStep))]
internal sealed partial class BarrierDocumentJson : JsonSerializerContext;
