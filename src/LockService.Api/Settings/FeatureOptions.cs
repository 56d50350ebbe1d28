using System.ComponentModel.DataAnnotations;

namespace LockService.Api.Settings;

/// <summary>Which preview features this instance serves.</summary>
internal sealed class FeatureOptions : IValidatableObject
{
    internal const string Key = $"{Setting.Section}:{nameof(DisabledFeatures)}";

    private const string All = "all";

    private static readonly Dictionary<string, PreviewFeatures> s_features = new(StringComparer.OrdinalIgnoreCase)
    {
        ["groups"] = PreviewFeatures.Groups,
        ["rate-limits"] = PreviewFeatures.RateLimits,
        ["config"] = PreviewFeatures.Configuration,
        ["once"] = PreviewFeatures.Once,
        ["transactions"] = PreviewFeatures.Transactions,
        ["bridges"] = PreviewFeatures.Bridges,
    };

    /// <summary>Comma-separated preview features to switch off, such as <c>groups,rate-limits</c>, or <c>all</c>. Default: none.</summary>
    public string? DisabledFeatures { get; set; }

    internal PreviewFeatures Disabled =>
        Setting.Split(DisabledFeatures).Aggregate(PreviewFeatures.None, (features, name) => features | Parse(name));

    /// <summary>The features as a value of <see cref="DisabledFeatures"/>.</summary>
    internal static string Format(PreviewFeatures features) =>
        string.Join(',', s_features.Where(feature => features.HasFlag(feature.Value)).Select(feature => feature.Key));

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        foreach (string name in Setting.Split(DisabledFeatures).Where(name => Parse(name) == PreviewFeatures.None))
        {
            yield return Setting.Error(
                nameof(DisabledFeatures),
                $"'{name}' is not a preview feature. Valid names: {string.Join(", ", s_features.Keys)}, {All}."
            );
        }

        string? bridges = validationContext.GetRequiredService<IConfiguration>()[$"{Setting.Section}:Bridges"];
        if (Disabled.HasFlag(PreviewFeatures.Bridges) && Setting.Split(bridges).Length > 0)
        {
            yield return Setting.Error(
                nameof(DisabledFeatures),
                "it disables bridges, but LockService:Bridges is set. This instance would grant locks that Curator or kazoo clients hold. "
                    + "Enable bridges, or remove LockService:Bridges once those clients have stopped."
            );
        }
    }

    private static PreviewFeatures Parse(string name) =>
        name.Equals(All, StringComparison.OrdinalIgnoreCase) ? PreviewFeatures.All : s_features.GetValueOrDefault(name);
}
