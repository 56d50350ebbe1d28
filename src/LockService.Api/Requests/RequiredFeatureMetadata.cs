using LockService.Api.Problems;
using LockService.Api.Settings;

namespace LockService.Api.Requests;

/// <summary>Endpoint metadata: the preview feature that a route belongs to.</summary>
internal sealed record RequiredFeatureMetadata(PreviewFeatures Feature)
{
    internal ProblemResult ToProblem() =>
        new(
            ProblemKind.FeatureDisabled,
            $"The preview feature '{FeatureOptions.Format(Feature)}' is disabled on this instance by the setting {FeatureOptions.Key}."
        );
}
