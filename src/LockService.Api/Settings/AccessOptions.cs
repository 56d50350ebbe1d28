using System.ComponentModel.DataAnnotations;
using LockService.Api.Principals;

namespace LockService.Api.Settings;

/// <summary>Authentication settings. Without a key file or token settings, every client is anonymous and has full access.</summary>
internal sealed class AccessOptions : IValidatableObject
{
    private const string NoArea = "none";

    /// <summary>The file of principals with their API keys, certificates and permissions (<see cref="KeyRing"/>). Default: none.</summary>
    public string? KeyFile { get; set; }

    /// <summary>The https address of the issuer of JSON Web Tokens, for OpenID Connect discovery. Default: none.</summary>
    public string? TokenAuthority { get; set; }

    /// <summary>A JSON Web Key Set with the issuer's public keys, instead of <see cref="TokenAuthority"/>. Default: none.</summary>
    public string? TokenKeyFile { get; set; }

    /// <summary>The issuer that tokens must name. Default: <see cref="TokenAuthority"/>.</summary>
    public string? TokenIssuer { get; set; }

    /// <summary>The audience that tokens must name. Required with tokens; no default.</summary>
    public string? TokenAudience { get; set; }

    /// <summary>The claim that names the principal. Default: <c>sub</c>.</summary>
    public string TokenNameClaim { get; set; } = "sub";

    /// <summary>The claim that lists permissions, as a space-separated string or an array. Default: <c>scope</c>.</summary>
    public string TokenPermissionsClaim { get; set; } = "scope";

    /// <summary>A PEM file with the certificate authorities whose client certificates are accepted. Default: none.</summary>
    public string? ClientAuthorityFile { get; set; }

    /// <summary>
    /// Comma-separated <see cref="PublicEndpointGroup"/>s that need no authentication, or <c>none</c>. Default: all but metrics.
    /// </summary>
    public string Public { get; set; } = "document,console";

    /// <summary>Whether other machines may use the service without authentication, directly or through a proxy. Default: false.</summary>
    public bool Anonymous { get; set; }

    /// <summary>Whether clients must authenticate.</summary>
    internal bool IsOn => KeyFile is not null || AcceptsTokens;

    /// <summary>Whether only clients on this machine may use the service, because nothing else protects it.</summary>
    internal bool IsLocalOnly => !IsOn && !Anonymous;

    internal bool AcceptsTokens => TokenAuthority is not null || TokenKeyFile is not null;

    internal IReadOnlySet<PublicEndpointGroup> PublicAreas =>
        field ??= Setting.Split(Public).Select(ParseArea).OfType<PublicEndpointGroup>().Append(PublicEndpointGroup.Probes).ToHashSet();

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        IEnumerable<ValidationResult?> errors =
        [
            CheckFile(nameof(KeyFile), KeyFile, bytes => PrincipalFile.Parse(bytes)),
            CheckFile(nameof(TokenKeyFile), TokenKeyFile, RequireSigningKey),
            CheckFile(nameof(ClientAuthorityFile), ClientAuthorityFile, bytes => ClientAuthorities.Read(bytes)),
            .. CheckTokens(),
            .. CheckOthers(),
        ];
        return errors.OfType<ValidationResult>();
    }

    private IEnumerable<ValidationResult> CheckTokens()
    {
        if (!AcceptsTokens)
        {
            if (TokenAudience is not null || TokenIssuer is not null)
            {
                string name = TokenAudience is null ? nameof(TokenIssuer) : nameof(TokenAudience);
                yield return Setting.Error(name, $"it has no effect without {nameof(TokenAuthority)} or {nameof(TokenKeyFile)}.");
            }

            yield break;
        }

        if (TokenAuthority is not null && TokenKeyFile is not null)
        {
            yield return Setting.Error(nameof(TokenKeyFile), $"it cannot be set together with {nameof(TokenAuthority)}.");
        }

        if (TokenAuthority is not null && !TokenAuthority.StartsWith("https://", StringComparison.Ordinal))
        {
            yield return Setting.Error(nameof(TokenAuthority), $"'{TokenAuthority}' does not begin with https://.");
        }
        else if (TokenAuthority is not null && !Uri.TryCreate(TokenAuthority, UriKind.Absolute, out _))
        {
            yield return Setting.Error(nameof(TokenAuthority), $"'{TokenAuthority}' is not a URL.");
        }

        if (TokenAudience is null)
        {
            yield return Setting.Error(
                nameof(TokenAudience),
                "it is missing. Without it, tokens issued for other services would be accepted."
            );
        }

        if (TokenAuthority is null && TokenIssuer is null)
        {
            yield return Setting.Error(nameof(TokenIssuer), $"it is missing. It is required with {nameof(TokenKeyFile)}.");
        }
    }

    private IEnumerable<ValidationResult> CheckOthers()
    {
        foreach (string word in Setting.Split(Public).Where(word => word != NoArea && ParseArea(word) is null))
        {
            yield return Setting.Error(
                nameof(Public),
                $"'{word}' is not one of document, console, metrics, none. The probes are always public."
            );
        }

        if (ClientAuthorityFile is not null && KeyFile is null)
        {
            yield return Setting.Error(
                nameof(ClientAuthorityFile),
                $"it has no effect without {nameof(KeyFile)}, which maps certificates to principals."
            );
        }

        if (Anonymous && IsOn)
        {
            yield return Setting.Error(nameof(Anonymous), "it cannot be true when authentication is configured.");
        }
    }

    private static ValidationResult? CheckFile(string name, string? path, Action<byte[]> parse)
    {
        try
        {
            if (path is not null)
            {
                parse(FileReloader.ReadBytes(path));
            }

            return ValidationResult.Success;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or FormatException)
        {
            return Setting.Error(name, e.Message);
        }
    }

    /// <summary>At start-up, an empty key set is a mistake. A reload accepts one, so that an operator can withdraw the last key.</summary>
    private static void RequireSigningKey(byte[] file)
    {
        if (SigningKeys.Read(file).Keys.Count == 0)
        {
            throw new FormatException("it contains no signing key. Only P-256, P-384, P-521 and RSA of at least 2048 bits count.");
        }
    }

    private static PublicEndpointGroup? ParseArea(string word) =>
        Enum.TryParse(word, ignoreCase: true, out PublicEndpointGroup area) && Enum.IsDefined(area) && area != PublicEndpointGroup.Probes
            ? area
            : null;
}
