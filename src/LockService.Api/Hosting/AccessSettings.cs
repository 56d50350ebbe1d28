using LockService.Api.Access;

namespace LockService.Api.Hosting;

/// <summary>Reads how callers prove who they are.</summary>
/// <param name="text">The text of a setting; null if it is not set.</param>
/// <param name="isOn">Whether a setting is true; false if it is not set.</param>
/// <param name="addMistake">Takes the setting and what is wrong with it.</param>
internal sealed class AccessSettings(Func<string, string?> text, Func<string, bool> isOn, Action<string, string> addMistake)
{
    private const string KeyFile = "KeyFile";
    private const string ClientAuthorityFile = "ClientAuthorityFile";
    private const string Anonymous = "Anonymous";
    private const string TokenAuthority = "TokenAuthority";
    private const string TokenKeyFile = "TokenKeyFile";
    private const string TokenIssuer = "TokenIssuer";
    private const string TokenAudience = "TokenAudience";

    internal AccessOptions Read()
    {
        var defaults = new AccessOptions();
        var options = new AccessOptions
        {
            KeyFile = ReadFile(KeyFile, path => PrincipalFile.Parse(ReloadedFile<KeyRing>.ReadBytes(path))),
            Tokens = ReadTokens(),
            ClientAuthorityFile = ReadFile(ClientAuthorityFile, path =>
                CertificateAuthentication.ReadAuthorities(ReloadedFile<ClientAuthorities>.ReadBytes(path))
            ),
            Public = ReadPublic(defaults.Public),
            Anonymous = isOn(Anonymous),
        };
        Report(
            options.ClientAuthorityFile is null || options.KeyFile is not null,
            ClientAuthorityFile,
            $"it is of no use without {KeyFile}, which tells whose certificates they are."
        );
        Report(!options.Anonymous || !options.IsOn, Anonymous, "it cannot be true where callers are asked who they are.");
        return options;
    }

    private TokenOptions? ReadTokens()
    {
        var defaults = new TokenOptions { Audience = text(TokenAudience) ?? "" };
        var options = new TokenOptions
        {
            Authority = text(TokenAuthority),
            KeyFile = ReadFile(TokenKeyFile, path => TokenAuthentication.ReadKeys(ReloadedFile<KeyRing>.ReadBytes(path))),
            Issuer = text(TokenIssuer),
            Audience = defaults.Audience,
            NameClaim = text("TokenNameClaim") ?? defaults.NameClaim,
            PermissionsClaim = text("TokenPermissionsClaim") ?? defaults.PermissionsClaim,
        };
        if (options is { Authority: null, KeyFile: null })
        {
            Report(
                options.Audience.Length == 0 && options.Issuer is null,
                TokenAudience,
                $"tokens need {TokenAuthority} or {TokenKeyFile}, too."
            );
            return null;
        }

        Report(options.Authority is null || options.KeyFile is null, TokenKeyFile, $"it cannot be given together with {TokenAuthority}.");
        Report(
            options.Authority?.StartsWith("https://", StringComparison.Ordinal) ?? true,
            TokenAuthority,
            $"'{options.Authority}' does not begin with https://."
        );
        Report(options.Audience.Length > 0, TokenAudience, "it is missing: tokens for other services must not count here.");
        Report(
            options.Authority is not null || options.Issuer is not null,
            TokenIssuer,
            $"it is missing, and {TokenKeyFile} does not tell it."
        );
        return options;
    }

    private IReadOnlySet<PublicArea> ReadPublic(IReadOnlySet<PublicArea> fallback)
    {
        if (text("Public") is not { } given)
        {
            return fallback;
        }

        var areas = new HashSet<PublicArea>();
        foreach (string word in given.Split(',', StringSplitOptions.TrimEntries).Where(word => word != "none"))
        {
            Report(
                Enum.TryParse(word, ignoreCase: true, out PublicArea area) && Enum.IsDefined(area),
                "Public",
                $"'{word}' is neither probes nor document nor console nor metrics, nor none."
            );
            areas.Add(area);
        }

        return areas;
    }

    /// <summary>The path, which must be that of a file that can be used.</summary>
    private string? ReadFile(string key, Action<string> check)
    {
        if (text(key) is not { } path)
        {
            return null;
        }

        try
        {
            check(path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or FormatException)
        {
            addMistake(key, e.Message);
        }

        return path;
    }

    private void Report(bool isRight, string key, string mistake)
    {
        if (!isRight)
        {
            addMistake(key, mistake);
        }
    }
}
