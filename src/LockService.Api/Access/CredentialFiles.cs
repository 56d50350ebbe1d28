using LockService.Api.Principals;
using LockService.Api.Settings;
using Microsoft.Extensions.Options;

namespace LockService.Api.Access;

/// <summary>
/// The current content of the files that <see cref="AccessOptions"/> names. A property is null if its file is not configured.
/// </summary>
internal sealed class CredentialFiles
{
    private readonly ReloadedFile<KeyRing>? _principals;
    private readonly ReloadedFile<SigningKeys>? _tokenKeys;
    private readonly ReloadedFile<ClientAuthorities>? _clientAuthorities;

    public CredentialFiles(IOptions<AccessOptions> options, FileReloader files, TimeProvider clock)
    {
        if (options.Value.KeyFile is { } principals)
        {
            _principals = files.Watch<KeyRing>(principals, (bytes, previous) => KeyRing.LoadAndRevokeRemoved(bytes, previous, clock));
        }

        if (options.Value.TokenKeyFile is { } tokenKeys)
        {
            _tokenKeys = files.Watch<SigningKeys>(tokenKeys, (bytes, previous) => SigningKeys.Read(bytes).Reusing(previous));
        }

        if (options.Value.ClientAuthorityFile is { } authorities)
        {
            _clientAuthorities = files.Watch<ClientAuthorities>(authorities, (bytes, previous) =>
                previous?.File.AsSpan().SequenceEqual(bytes) is true ? previous : ClientAuthorities.Read(bytes)
            );
        }
    }

    internal KeyRing? Principals => _principals?.Content;

    internal SigningKeys? TokenKeys => _tokenKeys?.Content;

    internal ClientAuthorities? ClientAuthorities => _clientAuthorities?.Content;
}
