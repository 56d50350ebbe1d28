namespace LockService.Recipes.Queues;

/// <summary>The leases that an extension has not restarted, in the order of the request.</summary>
/// <param name="Lost">The ids of all those leases.</param>
/// <param name="OutOfTime">The ids in <paramref name="Lost"/> whose deliveries have reached <see cref="QueueSettings.MaxHold"/>.</param>
public sealed record ExtendResult(IReadOnlyList<string> Lost, IReadOnlyList<string> OutOfTime);
