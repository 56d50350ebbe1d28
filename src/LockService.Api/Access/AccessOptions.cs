namespace LockService.Api.Access;

/// <summary>How callers prove who they are. Without any of it nobody is asked: everybody is anonymous and may do everything.</summary>
internal sealed record AccessOptions
{
    /// <summary>The file of principals with their keys, certificates and permissions (<see cref="KeyRing"/>). Default: none.</summary>
    public string? KeyFile { get; init; }

    /// <summary>Which JSON Web Tokens are taken. Default: none.</summary>
    public TokenOptions? Tokens { get; init; }

    /// <summary>PEM file of the authorities whose client certificates are taken. Default: none.</summary>
    public string? ClientAuthorityFile { get; init; }

    /// <summary>What needs no authentication. Default: the probes, the contract's document and the console's page.</summary>
    public IReadOnlySet<PublicArea> Public { get; init; } =
        new HashSet<PublicArea> { PublicArea.Probes, PublicArea.Document, PublicArea.Console };

    /// <summary>Whether the service may be reached beyond this machine although it asks nobody who they are. Default: false.</summary>
    public bool Anonymous { get; init; }

    /// <summary>Whether callers are asked who they are.</summary>
    internal bool IsOn => KeyFile is not null || Tokens is not null;
}

/// <summary>Which JSON Web Tokens are taken, and what is read from them.</summary>
internal sealed record TokenOptions
{
    /// <summary>Where the issuer tells its keys, an https address. Default: none, which needs <see cref="KeyFile"/>.</summary>
    public string? Authority { get; init; }

    /// <summary>A file with the issuer's public keys, as JSON Web Key Set. Default: none, which needs <see cref="Authority"/>.</summary>
    public string? KeyFile { get; init; }

    /// <summary>The issuer that tokens must name. Default: what the authority says of itself.</summary>
    public string? Issuer { get; init; }

    /// <summary>The audience that tokens must name.</summary>
    public required string Audience { get; init; }

    /// <summary>The claim that names the principal. Default: <c>sub</c>.</summary>
    public string NameClaim { get; init; } = "sub";

    /// <summary>The claim with permissions, in the words of the file of principals. Default: <c>scope</c>.</summary>
    public string PermissionsClaim { get; init; } = "scope";
}
