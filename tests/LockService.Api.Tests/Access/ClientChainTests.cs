using System.Formats.Asn1;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using LockService.Api.Access;
using LockService.Api.Principals;
using LockService.Testing;
using LockService.ZooKeeper;
using Xunit;

namespace LockService.Api.Tests.Access;

/// <summary>Which chains are trusted. These tests bypass TLS, because a well-behaved client would not send the weak certificates.</summary>
public sealed class ClientChainTests : IDisposable
{
    private readonly DateTimeOffset _now = TimeProvider.System.GetUtcNow();
    private readonly ECDsa _key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
    private readonly CertificateAuthority _root = new();
    private readonly CertificateAuthority _team;

    public ClientChainTests() => _team = new CertificateAuthority(_root);

    public void Dispose()
    {
        _team.Dispose();
        _root.Dispose();
        _key.Dispose();
    }

    [Fact]
    public void Trusted_intermediate_admits_its_own_clients_whatever_issuers_they_send()
    {
        using var lower = new CertificateAuthority(_team);
        using X509Certificate2 ada = _team.IssueClient("ada");
        using X509Certificate2 bob = lower.IssueClient("bob");

        Assert.Null(FindError(_team.Certificate, ada));
        Assert.Null(FindError(_team.Certificate, ada, _team.Certificate, _root.Certificate));
        Assert.Null(FindError(_team.Certificate, bob, lower.Certificate));
    }

    [Fact]
    public void Trusted_intermediate_does_not_admit_clients_of_its_root_or_siblings()
    {
        using var sibling = new CertificateAuthority(_root);
        using X509Certificate2 ofSibling = sibling.IssueClient("ada");
        using X509Certificate2 ofRoot = _root.IssueClient("ada");
        using X509Certificate2 server = _team.IssueServer();

        Assert.All([ofSibling, ofRoot, server, _team.Certificate], own =>
            Assert.NotNull(FindError(_team.Certificate, own, _team.Certificate, sibling.Certificate, _root.Certificate))
        );
    }

    [Fact]
    public void Certificate_that_only_names_the_trusted_intermediate_is_rejected()
    {
        using X509Certificate2 forged = Issue("CN=ada", _team.Certificate.Subject);
        using X509Certificate2 namesake = Issue(_team.Certificate.Subject, _root.Certificate.Subject, isAuthority: true);

        Assert.NotNull(FindError(_team.Certificate, forged));
        Assert.NotNull(FindError(_team.Certificate, forged, _team.Certificate, _root.Certificate));
        Assert.NotNull(FindError(_team.Certificate, forged, namesake));
    }

    [Fact]
    public void Client_of_a_trusted_intermediate_cannot_issue_certificates()
    {
        using X509Certificate2 trusted = Issue("CN=team", "CN=company", isAuthority: true);
        using X509Certificate2 eve = Issue("CN=eve", "CN=team");
        using X509Certificate2 forged = Issue("CN=ada", "CN=eve");

        Assert.Null(FindError(trusted, eve));
        Assert.NotNull(FindError(trusted, forged, eve));
    }

    [Theory]
    [InlineData("expired root", true)]
    [InlineData("weak root", true)]
    [InlineData("root that is no authority", true)]
    [InlineData("expired anchor", false)]
    [InlineData("expired leaf", false)]
    [InlineData("forged leaf", false)]
    public void Clients_and_servers_are_judged_only_by_the_certificates_up_to_the_anchor(string fault, bool isAccepted)
    {
        using var weak = RSA.Create(1024);
        using var forger = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        X509SignatureGenerator? ofRoot = fault == "weak root" ? X509SignatureGenerator.CreateForRSA(weak, RSASignaturePadding.Pkcs1) : null;
        X509SignatureGenerator? ofTeam = fault == "forged leaf" ? X509SignatureGenerator.CreateForECDsa(forger) : null;
        bool isAuthority = fault != "root that is no authority";
        using X509Certificate2 root = Issue("CN=root", "CN=root", isAuthority, ofRoot?.PublicKey, ofRoot, fault == "expired root");
        using X509Certificate2 team = Issue("CN=team", "CN=root", isAuthority: true, signer: ofRoot, isExpired: fault == "expired anchor");
        using X509Certificate2 ada = Issue("CN=ada", "CN=team", signer: ofTeam, isExpired: fault == "expired leaf");

        Assert.All<X509Certificate2[]>(
            [
                [],
                [team, root],
            ],
            sent => Assert.Equal((isAccepted, isAccepted), (FindError(team, ada, sent) is null, IsTrustedAsServer(team, ada, sent)))
        );
    }

    [Theory]
    [InlineData("MD5", "300D06092A864886F70D0101040500")]
    [InlineData("SHA1", "300D06092A864886F70D0101050500")]
    public void Weak_signature_is_rejected_except_on_the_trusted_authority_itself(string hash, string identifier)
    {
        using var rsa = RSA.Create(2048);
        var signer = new WeakSigner(rsa, new HashAlgorithmName(hash), identifier);
        using X509Certificate2 trusted = Issue("CN=old", "CN=old", isAuthority: true, signer.PublicKey, signer);
        using X509Certificate2 weak = Issue("CN=ada", "CN=old", signer: signer);
        using X509Certificate2 strong = Issue(
            "CN=ada",
            "CN=old",
            signer: X509SignatureGenerator.CreateForRSA(rsa, RSASignaturePadding.Pkcs1)
        );

        Assert.Contains("weak signature", FindError(trusted, weak), StringComparison.Ordinal);
        Assert.Null(FindError(trusted, strong, trusted));
    }

    [Theory]
    [InlineData(1024, 3, false)]
    [InlineData(2048, 3, true)]
    [InlineData(3072, 383, false)]
    [InlineData(16384, 3, false)]
    public void RSA_key_must_be_neither_weak_nor_expensive_to_verify(int bits, int exponentBytes, bool isAccepted)
    {
        // Nothing is signed with the key, so any odd numbers will do.
        var numbers = new AsnWriter(AsnEncodingRules.DER);
        using (numbers.PushSequence())
        {
            numbers.WriteIntegerUnsigned([.. Enumerable.Repeat((byte)0xF1, bits / 8)]);
            numbers.WriteIntegerUnsigned([.. Enumerable.Repeat((byte)1, exponentBytes)]);
        }

        var key = new PublicKey(new Oid("1.2.840.113549.1.1.1"), new AsnEncodedData([5, 0]), new AsnEncodedData(numbers.Encode()));
        using X509Certificate2 trusted = Issue("CN=root", "CN=root", isAuthority: true);
        using X509Certificate2 ada = Issue("CN=ada", "CN=root", key: key);

        Assert.Equal(isAccepted, FindError(trusted, ada) is null);
    }

    [Theory]
    [InlineData(X509KeyUsageFlags.DigitalSignature | X509KeyUsageFlags.KeyAgreement, null)]
    [InlineData(X509KeyUsageFlags.KeyAgreement, "its key usage does not include digital signatures")]
    public void Key_usage_must_include_digital_signatures(X509KeyUsageFlags usage, string? error)
    {
        using X509Certificate2 trusted = Issue("CN=root", "CN=root", isAuthority: true);
        using X509Certificate2 ada = Issue("CN=ada", "CN=root", usage: usage);

        Assert.Equal(error, FindError(trusted, ada));
    }

    [Fact]
    public void RSA_authority_may_sign_with_either_padding()
    {
        using var rsa = RSA.Create(2048);
        using X509Certificate2 trusted = Issue("CN=team", "CN=company", isAuthority: true, new PublicKey(rsa));

        Assert.All([RSASignaturePadding.Pkcs1, RSASignaturePadding.Pss], padding =>
        {
            using X509Certificate2 ada = Issue("CN=ada", "CN=team", signer: X509SignatureGenerator.CreateForRSA(rsa, padding));
            Assert.Null(FindError(trusted, ada));
        });
    }

    [Fact]
    public void Rejection_is_remembered_until_the_authorities_change()
    {
        using X509Certificate2 ada = _root.IssueClient("ada");
        using var other = new CertificateAuthority();
        ClientAuthorities others = Trust(other.Certificate);
        ClientChain chain = ClientChain.Of(ada);

        string? error = chain.FindError(others, _now);

        Assert.NotNull(error);
        Assert.Same(error, chain.FindError(others, _now.AddDays(9)));
        Assert.Null(chain.FindError(Trust(_root.Certificate), _now));
    }

    [Fact]
    public void Certificate_becomes_valid_and_expires_on_an_open_connection()
    {
        using X509Certificate2 ada = _root.IssueClient("ada");
        ClientAuthorities authorities = Trust(_root.Certificate);
        ClientChain chain = ClientChain.Of(ada);

        Assert.NotNull(chain.FindError(authorities, _now.AddHours(-25)));
        Assert.Null(chain.FindError(authorities, _now));
        Assert.NotNull(chain.FindError(authorities, _now.AddHours(25)));
    }

    private static ClientAuthorities Trust(X509Certificate2 authority) =>
        ClientAuthorities.Read(Encoding.ASCII.GetBytes(authority.ExportCertificatePem()));

    /// <summary>Builds the chain and calls the callback as <see cref="SslStream"/> does.</summary>
    private bool IsTrustedAsServer(X509Certificate2 trusted, X509Certificate2 own, X509Certificate2[] sent)
    {
        SslClientAuthenticationOptions options = CertificateTrust.CreateClientOptions([trusted]);
        using var chain = new X509Chain { ChainPolicy = options.CertificateChainPolicy! };
        chain.ChainPolicy.ExtraStore.AddRange(sent);
        SslPolicyErrors errors = chain.Build(own) ? SslPolicyErrors.None : SslPolicyErrors.RemoteCertificateChainErrors;
        return Record.Exception(() => options.RemoteCertificateValidationCallback!(this, own, chain, errors)) is null;
    }

    private string? FindError(X509Certificate2 trusted, X509Certificate2 own, params X509Certificate2[] sent)
    {
        ClientChain.Remember(own, [.. sent]);
        return ClientChain.Of(own).FindError(Trust(trusted), _now);
    }

    /// <summary>By default, the certificate has this test's key and is signed with the same key.</summary>
    private X509Certificate2 Issue(
        string subject,
        string issuer,
        bool isAuthority = false,
        PublicKey? key = null,
        X509SignatureGenerator? signer = null,
        bool isExpired = false,
        X509KeyUsageFlags? usage = null
    )
    {
        var request = new CertificateRequest(new X500DistinguishedName(subject), key ?? new PublicKey(_key), HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(isAuthority, false, 0, true));
        if (usage is { } flags)
        {
            request.CertificateExtensions.Add(new X509KeyUsageExtension(flags, critical: true));
        }

        signer ??= X509SignatureGenerator.CreateForECDsa(_key);
        return request.Create(
            new X500DistinguishedName(issuer),
            signer,
            _now.AddDays(-1),
            isExpired ? _now.AddHours(-1) : _now.AddDays(1),
            RandomNumberGenerator.GetBytes(8)
        );
    }

    /// <summary>Signs with a hash that the framework's generators no longer offer.</summary>
    private sealed class WeakSigner(RSA key, HashAlgorithmName hash, string identifier) : X509SignatureGenerator
    {
        public override byte[] GetSignatureAlgorithmIdentifier(HashAlgorithmName hashAlgorithm) => Convert.FromHexString(identifier);

        public override byte[] SignData(byte[] data, HashAlgorithmName hashAlgorithm) =>
            key.SignData(data, hash, RSASignaturePadding.Pkcs1);

        protected override PublicKey BuildPublicKey() => new(key);
    }
}
