using System.Formats.Asn1;
using System.Security.Cryptography.X509Certificates;

namespace LockService.Api.Access;

/// <summary>
/// What a certificate calls its owner, and what kind of name that is. Whoever has a say in the one kind may not have it in another: a host name that reads like a
/// subject is not that subject.
/// </summary>
internal readonly record struct CertificateName(CertificateNameKind Kind, string Text)
{
    private static readonly Asn1Tag s_hostName = new(TagClass.ContextSpecific, 2);
    private static readonly Asn1Tag s_uri = new(TagClass.ContextSpecific, 6);

    /// <summary>
    /// Reads a name as the file of principals has it. A subject begins with the type of an attribute and <c>=</c>, a URI with its scheme and a colon, and a host name
    /// has neither. So nothing can be read in two ways.
    /// </summary>
    internal static CertificateName Parse(string text) =>
        new(
            text.AsSpan().IndexOfAny('=', ':') is >= 0 and var mark
                ? text[mark] == '='
                    ? CertificateNameKind.Subject
                    : CertificateNameKind.Uri
                : CertificateNameKind.HostName,
            text
        );

    /// <summary>The subject, then the alternative names that programs have (RFC 5280, 4.2.1.6), in their order.</summary>
    internal static IEnumerable<CertificateName> AllOf(X509Certificate2 certificate)
    {
        yield return new CertificateName(CertificateNameKind.Subject, certificate.Subject);
        foreach (X509SubjectAlternativeNameExtension extension in certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>())
        {
            AsnReader names = new AsnReader(extension.RawData, AsnEncodingRules.DER).ReadSequence();
            while (names.HasData)
            {
                Asn1Tag tag = names.PeekTag();
                if (tag == s_hostName || tag == s_uri)
                {
                    yield return new CertificateName(
                        tag == s_uri ? CertificateNameKind.Uri : CertificateNameKind.HostName,
                        names.ReadCharacterString(UniversalTagNumber.IA5String, tag)
                    );
                }
                else
                {
                    names.ReadEncodedValue();
                }
            }
        }
    }
}

/// <summary>The kinds of names in certificates.</summary>
internal enum CertificateNameKind
{
    /// <summary>A distinguished name, such as <c>CN=ada</c>.</summary>
    Subject,

    /// <summary>Such as <c>ada.example</c>.</summary>
    HostName,

    /// <summary>Such as <c>spiffe://example/ada</c>.</summary>
    Uri,
}
