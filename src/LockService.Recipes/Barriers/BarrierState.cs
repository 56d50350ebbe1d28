namespace LockService.Recipes;

/// <summary>Participants who went on together.</summary>
/// <param name="Name">The barrier.</param>
/// <param name="Generation">Rises with every generation, not always by one, also if the barrier was forgotten.</param>
/// <param name="Parties">How many they are.</param>
/// <param name="Participants">In the order of their arrival.</param>
public sealed record BarrierGeneration(string Name, long Generation, int Parties, IReadOnlyList<BarrierParticipant> Participants)
{
    internal static BarrierGeneration Of(string name, GenerationEnd ending) =>
        new(name, ending.Zxid, ending.BarrierDocument.Parties, BarrierParticipant.Of(ending.BarrierDocument));
}

/// <summary>A participant.</summary>
/// <param name="Participant">The name.</param>
/// <param name="Data">What the others are to see, as JSON.</param>
public sealed record BarrierParticipant(string Participant, ReadOnlyMemory<byte> Data)
{
    internal static IReadOnlyList<BarrierParticipant> Of(BarrierDocument document) =>
        [.. document.Attendants.Select(attendant => new BarrierParticipant(attendant.Participant, attendant.Data))];
}

/// <summary>Who is at a barrier.</summary>
/// <param name="Name">The barrier.</param>
/// <param name="Generation">The last generation that ended; null if none did lately.</param>
/// <param name="Parties">How many the present participants wait for; null if none is there.</param>
/// <param name="Participants">In the order of their arrival.</param>
public sealed record BarrierState(string Name, long? Generation, int? Parties, IReadOnlyList<BarrierParticipant> Participants)
{
    internal static BarrierState Of(string name, BarrierDocument document, long? last) =>
        new(name, last, document.IsEmpty ? null : document.Parties, BarrierParticipant.Of(document));
}

/// <summary>Something that happened at a barrier.</summary>
/// <param name="Type">What happened.</param>
/// <param name="Name">The barrier.</param>
public sealed record BarrierEvent(BarrierEventType Type, string Name) : CoordinationEvent
{
    /// <inheritdoc/>
    public override bool IsResync => Type == BarrierEventType.Resync;

    /// <summary>Who has come or left.</summary>
    public string? Participant { get; init; }

    /// <summary>Who went on, or was sent away.</summary>
    public BarrierGeneration? Generation { get; init; }

    /// <summary>The whole state; only for <see cref="BarrierEventType.Resync"/>.</summary>
    public BarrierState? State { get; init; }
}

/// <summary>What can happen at a barrier.</summary>
public enum BarrierEventType
{
    /// <summary>What happened until now may have been missed: the state as it is now. The first event of every new stream.</summary>
    Resync,

    /// <summary>A participant has come.</summary>
    Arrived,

    /// <summary>A participant has left, and has not gone through.</summary>
    Left,

    /// <summary>All were there, and have gone through.</summary>
    Opened,

    /// <summary>All were sent away.</summary>
    Broken,
}
