using System.ComponentModel.DataAnnotations;

namespace LockService.Api.Settings;

/// <summary>Shared by the options classes, which all bind to the same configuration section.</summary>
internal static class Setting
{
    /// <summary>The configuration section: <c>LockService:Root</c>, or <c>LockService__Root</c> as an environment variable.</summary>
    internal const string Section = "LockService";

    /// <summary>The error for a setting whose value is an array.</summary>
    internal const string ArrayError = "a setting cannot be an array. Write a list as one comma-separated string, such as \"a,b\".";

    /// <summary>A validation error. It is printed after the full name of the setting and a colon.</summary>
    internal static ValidationResult Error(string name, string message) => new(message, [name]);

    /// <summary>The entries of a comma-separated list. Lists are strings so that one environment variable can hold them.</summary>
    internal static string[] Split(string? list) =>
        list?.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries) ?? [];
}
