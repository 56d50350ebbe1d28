using LockService.ZooKeeper.Session;

namespace LockService.ZooKeeper;

/// <summary>
/// ZooKeeper's four-letter admin commands, which need no session. A server accepts <c>srvr</c> and the commands in its
/// <c>4lw.commands.whitelist</c>.
/// </summary>
public static class FourLetterWord
{
    /// <summary>Sends a command to one server over a new connection and returns the response.</summary>
    /// <param name="server">The server to query.</param>
    /// <param name="word">The command, such as <c>srvr</c> or <c>mntr</c>.</param>
    /// <param name="tls">The TLS settings, or null for a plaintext connection.</param>
    /// <param name="cancellationToken">Cancels the request. There is no other timeout.</param>
    /// <returns>
    /// The first 64 KiB of the response. For a command that is not whitelisted, the server responds with a sentence that says so.
    /// </returns>
    /// <exception cref="IOException">The connection failed, or the request was cancelled.</exception>
    public static Task<string> AskAsync(ServerName server, string word, TlsOptions? tls, CancellationToken cancellationToken) =>
        SessionlessRequest.SendAsync(server, word, tls, cancellationToken);
}
