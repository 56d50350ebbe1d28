using System.ComponentModel.DataAnnotations;

namespace LockService.Contracts;

/// <summary>The resources that callers of one instance wanted most.</summary>
/// <param name="By">By what they are compared: `waits`, `holds` or `churn`.</param>
/// <param name="WindowMs">How long what callers did counts.</param>
/// <param name="Items">Those that had most come first.</param>
public sealed record HotReply(
    [property: Required] string By,
    [property: Required] long WindowMs,
    [property: Required] IReadOnlyList<HotResourceReply> Items
);

/// <summary>What callers did with one resource.</summary>
/// <param name="Kind">As in its route: `locks`, `elections`, `semaphores` or `once`.</param>
/// <param name="Name">Its name.</param>
/// <param name="Grants">Leases that were granted.</param>
/// <param name="Refusals">Requests that were told that it is taken.</param>
/// <param name="Waits">Requests that waited in the queue, whatever became of them.</param>
/// <param name="WaitedMs">How long they did, all together.</param>
/// <param name="HeldMs">How long leases were held, all together; those that are held now count, too.</param>
public sealed record HotResourceReply(
    [property: Required] string Kind,
    [property: Required] string Name,
    [property: Required] long Grants,
    [property: Required] long Refusals,
    [property: Required] long Waits,
    [property: Required] long WaitedMs,
    [property: Required] long HeldMs
);
