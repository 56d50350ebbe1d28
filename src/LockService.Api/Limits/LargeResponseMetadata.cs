namespace LockService.Api.Limits;

/// <summary>Marks an endpoint whose responses can be several megabytes large.</summary>
internal sealed record LargeResponseMetadata;

/// <summary>
/// Waits for a slot to build a large response. The slot is released when the response starts, after which the response counts against the
/// limit on unread bytes.
/// </summary>
/// <exception cref="Problems.ProblemException">No slot became free in time.</exception>
internal delegate Task AcquireLargeResponseSlot(HttpContext context);
