using LockService.Api.Requests;
using LockService.Api.Settings;

namespace LockService.Api.OpenApi;

/// <summary>The OpenAPI description of a tag. There is one tag per kind of resource.</summary>
internal sealed record TagDescription(string Text);

/// <summary>Declares OpenAPI tags.</summary>
internal static class TagDescriptionExtensions
{
    /// <summary>Assigns a route group to a tag and describes the tag. Tags appear in the order in which their routes are mapped.</summary>
    internal static RouteGroupBuilder WithTag(this RouteGroupBuilder group, string name, string text) =>
        group.WithTags(name).WithMetadata(new TagDescription(text));

    /// <summary>Like <see cref="WithTag"/>, for a feature whose API may change in a minor release, and that can be disabled.</summary>
    internal static RouteGroupBuilder WithPreviewTag(this RouteGroupBuilder group, PreviewFeatures feature, string name, string text) =>
        group
            .WithTags(name)
            .WithMetadata(new TagDescription($"**Preview: may change in a minor release.** {text}"), new RequiredFeatureMetadata(feature));
}
