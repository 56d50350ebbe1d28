using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace LockService.Shared;

/// <summary>
/// Reads certificates and keys from the text of PEM files. The service, the ZooKeeper client and the .NET client each compile this file.
/// </summary>
/// <remarks>
/// The framework skips a block that it cannot read, so a chain or a list of authorities would silently be incomplete. These methods read
/// every certificate or throw. Their messages follow the file's name and a colon.
/// </remarks>
internal static class Pem
{
    private const string Rsa = "1.2.840.113549.1.1.1";
    private const string EllipticCurve = "1.2.840.10045.2.1";

    /// <summary>The dashes of a boundary in UTF-8, decoded as UTF-16 because the first part of a concatenated file was.</summary>
    private const string DashesAsUtf16 = "\u2D2D\u2D2D";

    /// <summary>Reads at least one certificate, and ignores keys and the text between the blocks.</summary>
    /// <exception cref="CryptographicException">There is no certificate, or one cannot be read.</exception>
    internal static X509Certificate2Collection ReadCertificates(string text)
    {
        X509Certificate2Collection certificates = [];
        certificates.ImportFromPem(SeparateBlocks(text, "certificate", "openssl x509 -inform der -in FILE -out NEW-FILE"));
        int boundaries = text.AsSpan().Count("CERTIFICATE-----");
        if (boundaries == 0)
        {
            throw new CryptographicException("it contains no certificate. A PEM certificate starts with -----BEGIN CERTIFICATE-----.");
        }

        if (boundaries != 2 * certificates.Count)
        {
            throw new CryptographicException(
                $"only {certificates.Count} of its {(boundaries + 1) / 2} certificates can be read. Each needs the lines "
                    + "-----BEGIN CERTIFICATE----- and -----END CERTIFICATE-----, with only its complete base64 text between them."
            );
        }

        return certificates;
    }

    /// <summary>Reads the first certificate together with its private key. The two texts may be those of one file.</summary>
    /// <exception cref="CryptographicException">A text is invalid, or the key is missing, encrypted or that of another certificate.</exception>
    internal static X509Certificate2 ReadWithKey(string certificates, string key, string? password = null)
    {
        X509Certificate2 first = ReadCertificates(certificates)[0];
        string own = first.ExportCertificatePem();
        string keys = SeparateBlocks(key, "private key", "openssl pkey -inform der -in KEY -out NEW-KEY");
        if (!keys.Contains("PRIVATE KEY-----", StringComparison.Ordinal))
        {
            throw new CryptographicException(
                "no private key was found. Name the PEM file that has -----BEGIN PRIVATE KEY----- as the key file."
            );
        }

        // PKCS #8, and OpenSSL's older format, which the framework cannot decrypt.
        bool isEncrypted = keys.Contains("BEGIN ENCRYPTED PRIVATE KEY", StringComparison.Ordinal);
        if ((isEncrypted && password is null) || keys.Contains("Proc-Type: 4,ENCRYPTED", StringComparison.Ordinal))
        {
            throw new CryptographicException("the private key is encrypted. Decrypt it with `openssl pkey -in KEY -out PLAIN-KEY`.");
        }

        try
        {
            return isEncrypted ? X509Certificate2.CreateFromEncryptedPem(own, keys, password) : X509Certificate2.CreateFromPem(own, keys);
        }
        catch (CryptographicException e) when (first.GetKeyAlgorithm() is not (Rsa or EllipticCurve))
        {
            throw new CryptographicException("the first certificate's key must be RSA or ECDSA, and not Ed25519, Ed448 or RSA-PSS.", e);
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException)
        {
            throw new CryptographicException(
                $"the private key is damaged or does not match the first certificate{(isEncrypted ? ", or its password is wrong" : "")}. "
                    + "The key's own certificate must come first, followed by its issuers.",
                e
            );
        }
    }

    /// <summary>A block must follow white space. After <c>cat</c>, it can follow a byte order mark or the end of another block.</summary>
    private static string SeparateBlocks(string text, string content, string conversion)
    {
        if (text.Contains('\0', StringComparison.Ordinal) || text.Contains(DashesAsUtf16, StringComparison.Ordinal))
        {
            throw new CryptographicException(
                $"the {content} is not PEM text in one encoding. Convert DER with `{conversion}`, and save UTF-16 as UTF-8."
            );
        }

        return text.Replace('\uFEFF', '\n').Replace("----------BEGIN ", "-----\n-----BEGIN ", StringComparison.Ordinal);
    }
}
