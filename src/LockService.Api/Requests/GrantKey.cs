using System.Text.RegularExpressions;

namespace LockService.Api.Requests;

/// <summary>The rule for the idempotency key of a call that grants a lease.</summary>
/// <remarks>
/// A retry receives the lease of its first attempt. Two clients that derive the same key from a job, a date or an order would therefore
/// both hold the lease, which breaks mutual exclusion. The service cannot prove that a key is random, but it rejects the keys that
/// visibly are not.
/// </remarks>
internal static partial class GrantKey
{
    private const string Advice =
        "Clients that send the same key get the same lease, so generate a new key for each call, for example with `uuidgen` or "
        + "`openssl rand -hex 16`, and reuse it only to retry that call.";

    /// <summary>The index of the version in a UUID with dashes.</summary>
    private const int VersionIndex = 14;

    /// <returns>Null if the key may be random; otherwise the rest of a sentence that starts with the header's name.</returns>
    internal static string? FindError(string key, string resource)
    {
        // Most clients and proxies join the values of a repeated header with commas.
        if (key.Contains(',', StringComparison.Ordinal))
        {
            return "must be sent once, but has several values.";
        }

        if (!UuidOrHex().IsMatch(key))
        {
            return $"must be a random UUID or 32 random hex digits, because this call grants a lease. {Advice}";
        }

        // Without dashes a key has no version: all of its 128 bits may be random.
        if (key.Contains('-', StringComparison.Ordinal) && key[VersionIndex] is '3' or '5')
        {
            return $"must be random, but is a name-based UUID (version {key[VersionIndex]}). {Advice}";
        }

        var uuid = Guid.Parse(key);
        if (uuid == Guid.Empty || uuid == Guid.AllBitsSet)
        {
            return $"must be random, but all of its digits are '{key[0]}'. {Advice}";
        }

        return WithoutSeparators(resource).Contains(WithoutSeparators(key), StringComparison.OrdinalIgnoreCase)
            ? $"must be random, but occurs in the resource's name. {Advice}"
            : null;
    }

    private static string WithoutSeparators(string text) =>
        text.Replace("-", "", StringComparison.Ordinal).Replace("_", "", StringComparison.Ordinal);

    [GeneratedRegex("^(?:[0-9a-fA-F]{32}|[0-9a-fA-F]{8}(?:-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12})$")]
    private static partial Regex UuidOrHex();
}
