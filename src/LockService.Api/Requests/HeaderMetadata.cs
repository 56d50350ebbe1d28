namespace LockService.Api.Requests;

/// <summary>Declares a header of an endpoint's successful responses for the OpenAPI document, which describes each name once.</summary>
internal sealed record HeaderMetadata(string Name, string Description)
{
    internal static HeaderMetadata ETag { get; } =
        new("ETag", "The resource's version as a strong entity tag, for `If-Match` and `If-None-Match`.");
}
