using System.Diagnostics;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using LockService.Api.Connections;
using LockService.Api.Principals;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Connections;

/// <summary>Certificate files as people paste, save and concatenate them are read completely, or rejected with the cause.</summary>
public sealed class CertificateFilesTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("lockservice-pem-").FullName;
    private readonly CertificateAuthority _root = new();
    private readonly CertificateAuthority _team;
    private readonly X509Certificate2 _server;

    public CertificateFilesTests()
    {
        _team = new CertificateAuthority(_root);
        _server = _team.IssueServer();
        CertificateAuthority.WritePem(_server, Certificate, Key);
    }

    private string Certificate => Path.Combine(_directory, "tls.crt");

    private string Key => Path.Combine(_directory, "tls.key");

    private string Own => _server.ExportCertificatePem();

    private string Issuer => _team.Certificate.ExportCertificatePem();

    public void Dispose()
    {
        _server.Dispose();
        _team.Dispose();
        _root.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    [Theory]
    [InlineData("spaces")]
    [InlineData("indented")]
    [InlineData("UTF-16")]
    [InlineData("UTF-16BE")]
    [InlineData("no last newline")]
    [InlineData("inner byte order mark")]
    [InlineData("key inside")]
    public async Task Server_presents_the_whole_chain(string form)
    {
        string chain = $"{Own}\n{Issuer}\n";
        string text = form switch
        {
            "spaces" => chain.ReplaceLineEndings(" "),
            "indented" => $"  {chain.ReplaceLineEndings("\n  ")}",
            "no last newline" => Own + Issuer,
            "inner byte order mark" => $"{Own}\n\uFEFF{Issuer}",
            "key inside" => await File.ReadAllTextAsync(Key) + chain,
            _ => chain,
        };
        Encoding encoding = form.StartsWith("UTF", StringComparison.Ordinal) ? Encoding.GetEncoding(form) : Encoding.ASCII;
        await File.WriteAllTextAsync(Certificate, text, text.Contains('\uFEFF', StringComparison.Ordinal) ? Encoding.UTF8 : encoding);
        var address = new Uri($"https://localhost:{FreePort.Next()}");
        string[] settings =
        [
            $"Kestrel:Certificates:Default:Path={Certificate}",
            $"Kestrel:Certificates:Default:KeyPath={(form == "key inside" ? "" : Key)}",
        ];

        await using InProcessService service = await InProcessService.StartOnAsync("", settings, address, configure: null);

        Assert.Equal(_server.Thumbprint, await _root.FindShownAsync(address));
    }

    [Theory]
    [Trait("Category", "Integration")]
    [InlineData("DER", "Certificates:Default", "openssl x509 -inform der")]
    [InlineData("no key", "Certificates:Default", "no private key")]
    [InlineData("cut", "Certificates:Default", "only 1 of its 2 certificates")]
    [InlineData("issuer first", "Certificates:Default", "must come first")]
    [InlineData("client", "Certificates:Default", "serverAuth")]
    [InlineData("no last newline", "Endpoints:Secure:Sni:*:Certificate", "plain PEM")]
    public async Task Check_and_start_reject_a_file_with_the_same_cause(string form, string section, string cause)
    {
        using X509Certificate2 client = _team.IssueClient("ada");
        byte[] bytes = form switch
        {
            "DER" => _server.RawData,
            "cut" => Encoding.ASCII.GetBytes($"{Own}\n{Issuer[..200]}"),
            "issuer first" => Encoding.ASCII.GetBytes($"{Issuer}\n{Own}"),
            _ => Encoding.ASCII.GetBytes(Own + Issuer),
        };
        await File.WriteAllBytesAsync(Certificate, bytes);
        if (form == "client")
        {
            CertificateAuthority.WritePem(client, Certificate, Key);
        }

        string[] settings =
        [
            "--LockService:Store=memory",
            "--Kestrel:Endpoints:Secure:Url=https://127.0.0.1:0",
            $"--Kestrel:{section}:Path={Certificate}",
            $"--Kestrel:{section}:KeyPath={(form == "no key" ? "" : Key)}",
        ];

        Assert.Contains(cause, (await ServiceCommand.RunAsync([], ["check", .. settings])).Output, StringComparison.Ordinal);
        string error = Assert.Single(await FailedStart.FailAsync(settings));
        Assert.Contains(cause, error, StringComparison.Ordinal);
        Assert.Contains(Certificate, error, StringComparison.Ordinal);
    }

    [Theory]
    [Trait("Category", "Integration")]
    [InlineData("ed25519", "crt")]
    [InlineData("ed448", "crt")]
    [InlineData("rsa-pss", "crt")]
    [InlineData("ed25519", "p12")]
    public async Task Valid_key_of_another_algorithm_is_rejected_with_the_supported_ones(string algorithm, string extension)
    {
        string script = $"""
            cd "$0" && openssl req -x509 -newkey {algorithm} -nodes -subj /CN=localhost -keyout tls.key -out tls.crt 2> /dev/null &&
              openssl pkcs12 -export -passout pass: -inkey tls.key -in tls.crt -out tls.p12
            """;
        using Process openssl = Process.Start("sh", ["-c", script, _directory]);
        await openssl.WaitForExitAsync();
        Assert.Equal(0, openssl.ExitCode);
        var files = new CertificateFiles("", Path.ChangeExtension(Certificate, extension), extension == "crt" ? Key : null, null);

        string error = Assert.Throws<FormatException>(files.Load).Message;

        Assert.Contains("RSA or ECDSA", error, StringComparison.Ordinal);
        Assert.DoesNotContain("damaged", error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("")]
    [InlineData("\uFEFF")]
    [InlineData("\r\n\uFEFF")]
    [InlineData("\n# The second authority\n")]
    public void Concatenated_authorities_are_all_read(string between) =>
        Assert.Equal(2, ClientAuthorities.Read(Encoding.UTF8.GetBytes(Issuer + between + RootPem())).Certificates.Count);

    [Fact]
    public void Authority_that_cannot_be_read_is_not_skipped()
    {
        byte[] first = Encoding.ASCII.GetBytes($"{Issuer}\n");

        Assert.Throws<FormatException>(() => ClientAuthorities.Read([.. first, .. Encoding.Unicode.GetBytes(RootPem())]));
        Assert.Throws<FormatException>(() => ClientAuthorities.Read([.. first, .. _root.Certificate.RawData]));
        Assert.Throws<FormatException>(() => ClientAuthorities.Read([.. first, .. Encoding.ASCII.GetBytes($"#{RootPem()}")]));
    }

    private string RootPem() => new(PemEncoding.Write("CERTIFICATE", _root.Certificate.RawData));
}
