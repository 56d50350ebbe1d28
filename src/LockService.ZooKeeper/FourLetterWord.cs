using LockService.ZooKeeper.Session;

namespace LockService.ZooKeeper;

/// <summary>What a server tells without a session: <c>srvr</c>, and the words in its <c>4lw.commands.whitelist</c>.</summary>
public static class FourLetterWord
{
    /// <summary>Asks one server, on a connection of its own.</summary>
    /// <param name="server">The server.</param>
    /// <param name="word">The command.</param>
    /// <param name="tls">Null for none.</param>
    /// <param name="cancellation">Ends the attempt; nothing else limits its time.</param>
    /// <returns>The first 64 KiB of the answer. A word that is not allowed is answered with a sentence that says so.</returns>
    /// <exception cref="IOException">There was no answer, or none before the cancellation.</exception>
    public static Task<string> AskAsync(ServerName server, string word, TlsOptions? tls, CancellationToken cancellation) =>
        SessionlessRequest.SendAsync(server, word, tls, cancellation);
}
