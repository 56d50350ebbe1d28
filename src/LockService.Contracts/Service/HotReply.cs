using System.ComponentModel.DataAnnotations;

namespace LockService.Contracts.Service;

/// <summary>The most contended resources on one instance.</summary>
/// <param name="By">The measure by which the items are ranked: `waits`, `holds` or `churn`.</param>
/// <param name="WindowMs">The length of the recent period that the statistics cover, in milliseconds.</param>
/// <param name="Items">The resources, highest first.</param>
public sealed record HotReply(
    [property: Required] string By,
    [property: Required] long WindowMs,
    [property: Required] IReadOnlyList<HotResourceReply> Items
);

/// <summary>The usage statistics of one resource.</summary>
/// <param name="Kind">The kind of resource: `locks`, `elections`, `semaphores` or `once`.</param>
/// <param name="Name">The resource's name.</param>
/// <param name="Grants">The number of leases granted.</param>
/// <param name="Rejections">The number of requests rejected because the resource was unavailable.</param>
/// <param name="Waits">The number of requests that had to wait, whether or not they succeeded.</param>
/// <param name="WaitedMs">The total time that requests waited, in milliseconds.</param>
/// <param name="HeldMs">The total time that leases were held, in milliseconds, including leases that are still held.</param>
public sealed record HotResourceReply(
    [property: Required] string Kind,
    [property: Required] string Name,
    [property: Required] long Grants,
    [property: Required] long Rejections,
    [property: Required] long Waits,
    [property: Required] long WaitedMs,
    [property: Required] long HeldMs
);
