using System.Security.Authentication;

namespace LockService.ZooKeeper.Transport;

/// <summary>The TLS handshake or an established TLS stream failed. The message includes the messages of all inner exceptions.</summary>
internal sealed class TlsRefusedException(string name, Exception cause) : IOException($"TLS with '{name}' failed: {Reasons(cause)}", cause)
{
    /// <summary>Whether a certificate or key is at fault, so that a retry will fail too. Otherwise the connection may just have broken.</summary>
    internal bool IsPermanent => InnerException is AuthenticationException or UnusableFileException;

    /// <summary>Joins all messages in the chain, because the outer ones often say only "see inner exception".</summary>
    private static string Reasons(Exception? e)
    {
        var reasons = new List<string>();
        for (; e is not null; e = e.InnerException)
        {
            reasons.Add(e.Message);
        }

        return string.Join(" ", reasons);
    }
}
