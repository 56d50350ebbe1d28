using System.Text.RegularExpressions;

namespace LockService.Client.Tests;

/// <summary>Compares examples in the documentation with test code, whose layout the formatter decides.</summary>
internal static class CodeText
{
    /// <summary>Removes white space and trailing commas.</summary>
    internal static string WithoutLayout(string code) => Regex.Replace(code, @"\s+|,(?=\s*[}\]])", "");
}
