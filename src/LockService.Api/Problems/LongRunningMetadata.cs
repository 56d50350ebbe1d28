namespace LockService.Api.Problems;

/// <summary>Marks an endpoint whose requests can stay open for a long time, because they wait or stream events.</summary>
internal sealed record LongRunningMetadata;
