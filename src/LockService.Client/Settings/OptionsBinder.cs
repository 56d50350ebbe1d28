using System.Globalization;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Options;

namespace LockService.Client.Settings;

/// <summary>Reads <see cref="LockServiceOptions"/> from a configuration section. A missing or empty value leaves its option unchanged.</summary>
/// <remarks>
/// The framework's binder needs reflection or cannot bind the options that are objects. It also cannot read a list from <c>Url</c>, which
/// lets one later source, such as a test, replace all URLs of an earlier one.
/// </remarks>
internal static class OptionsBinder
{
    /// <exception cref="OptionsValidationException">A value cannot be parsed, or the section has the key <c>OtherUrls</c>.</exception>
    internal static void Bind(IConfigurationSection section, LockServiceOptions options)
    {
        // A test that replaces Url would keep these URLs, and so reach the real service.
        if (section.GetSection(nameof(options.OtherUrls)).Exists())
        {
            throw Invalid(
                $"The setting {section.Path}:OtherUrls is not supported. List all URLs in {section.Path}:Url, separated by commas."
            );
        }

        string[] urls = UrlsIn(section.GetSection(nameof(options.Url)));
        if (urls.Length > 0)
        {
            options.SetUrlList(string.Join(',', urls));
        }

        options.Key = Text(nameof(options.Key)) ?? options.Key;
        options.KeyFile = Text(nameof(options.KeyFile)) ?? options.KeyFile;
        options.ClientCertificateFile = Text(nameof(options.ClientCertificateFile)) ?? options.ClientCertificateFile;
        options.ClientKeyFile = Text(nameof(options.ClientKeyFile)) ?? options.ClientKeyFile;
        options.CaFile = Text(nameof(options.CaFile)) ?? options.CaFile;
        options.Owner = Text(nameof(options.Owner)) ?? options.Owner;
        options.RetryTimeout = DurationIn(section.GetSection(nameof(options.RetryTimeout))) ?? options.RetryTimeout;

        string? Text(string key) => section[key] is { Length: > 0 } text ? text : null;
    }

    /// <summary>Reads a comma-separated list, or else an array.</summary>
    private static string[] UrlsIn(IConfigurationSection setting)
    {
        if (string.IsNullOrEmpty(setting.Value))
        {
            return [.. setting.GetChildren().SelectMany(UrlsIn)];
        }

        string[] urls = LockServiceOptions.SplitUrls(setting.Value);
        if (!urls.All(url => Uri.TryCreate(url, UriKind.Absolute, out _)))
        {
            throw Invalid(setting, "a URL such as http://locks:8080");
        }

        return urls;
    }

    private static TimeSpan? DurationIn(IConfigurationSection setting)
    {
        if (string.IsNullOrEmpty(setting.Value))
        {
            return null;
        }

        if (!TimeSpan.TryParse(setting.Value, CultureInfo.InvariantCulture, out TimeSpan duration))
        {
            throw Invalid(setting, "a duration such as 00:00:30");
        }

        return duration;
    }

    private static OptionsValidationException Invalid(IConfigurationSection setting, string expected) =>
        Invalid($"The setting {setting.Path} must be {expected}, but is '{setting.Value}'.");

    private static OptionsValidationException Invalid(string message) => new(Options.DefaultName, typeof(LockServiceOptions), [message]);
}
