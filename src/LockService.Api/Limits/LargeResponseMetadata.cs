namespace LockService.Api.Limits;

/// <summary>Marks an endpoint whose responses can be several megabytes large.</summary>
internal sealed record LargeResponseMetadata;
