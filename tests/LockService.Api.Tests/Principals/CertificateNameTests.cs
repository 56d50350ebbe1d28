using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using LockService.Api.Principals;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Principals;

/// <summary>Mapping client certificates to principals through the principals file.</summary>
public sealed class CertificateNameTests : IDisposable
{
    private readonly CertificateAuthority _authority = new();

    public void Dispose() => _authority.Dispose();

    [Theory]
    [InlineData("CN=ada", "subject")]
    [InlineData("ada.example", "host")]
    [InlineData("spiffe://example/id=ada", "uri")]
    public void Certificate_name_matches_only_an_entry_of_the_same_kind(string name, string kind)
    {
        KeyRing ring = KeyRing.LoadAndRevokeRemoved(
            JsonSerializer.SerializeToUtf8Bytes(
                new
                {
                    principals = new[]
                    {
                        new
                        {
                            name = "ada",
                            certificates = new[] { name },
                            permissions = Array.Empty<string>(),
                        },
                    },
                }
            ),
            null,
            TimeProvider.System
        );
        using X509Certificate2 subject = _authority.IssueClient(name.Replace("CN=", "", StringComparison.Ordinal));
        using X509Certificate2 mail = _authority.IssueClient("other", (1, name));
        using X509Certificate2 host = _authority.IssueClient("other", (2, name));
        using X509Certificate2 uri = _authority.IssueClient("other", (2, "first.example"), (2, "n\u00f6t-ascii.example"), (6, name));

        Assert.Equal(kind == "subject", ring.FindCertificate(subject) is not null);
        Assert.Equal(kind == "host", ring.FindCertificate(host) is not null);
        Assert.Equal(kind == "uri", ring.FindCertificate(uri) is not null);
        Assert.Null(ring.FindCertificate(mail));
    }
}
