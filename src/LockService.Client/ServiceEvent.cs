namespace LockService.Client;

/// <summary>An event of a watched resource.</summary>
/// <typeparam name="TState">The type of the resource's full state.</typeparam>
/// <typeparam name="TChange">The type of one change.</typeparam>
/// <param name="Type">The event's name, such as <c>acquired</c>, or <c>resync</c> for a full state.</param>
/// <param name="State">The current state, for <c>resync</c>. It is sent first, and again whenever events may have been missed.</param>
/// <param name="Change">The change, for every other event.</param>
public sealed record ServiceEvent<TState, TChange>(string Type, TState? State, TChange? Change)
    where TState : class
    where TChange : class;
