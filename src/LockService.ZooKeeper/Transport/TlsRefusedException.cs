using System.Security.Authentication;

namespace LockService.ZooKeeper.Transport;

/// <summary>The TLS handshake or an established TLS stream failed. The message names the innermost cause.</summary>
internal sealed class TlsRefusedException(string name, Exception cause, string hint = "")
    : IOException($"TLS with '{name}' failed: {cause.GetBaseException().Message}{hint}", cause)
{
    /// <summary>Whether a certificate or key is at fault, so that a retry will fail too. Otherwise the connection may just have broken.</summary>
    internal bool IsPermanent => InnerException is AuthenticationException or UnusableFileException;
}
