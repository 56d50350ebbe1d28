using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Logging.Console;

namespace LockService.Api.Hosting;

/// <summary>
/// Starts each line of another formatter with its syslog priority, such as <c>&lt;4&gt;</c> for a warning. systemd's journal removes that
/// prefix and records the priority (see <c>sd-daemon(3)</c>). A line without a prefix, such as an audit entry, has the priority "info".
/// </summary>
/// <remarks>The framework's systemd formatter has a text format of its own, which would drop the fields of the JSON format.</remarks>
/// <param name="inner">The formatter that this one replaces.</param>
internal sealed class JournalFormatter(ConsoleFormatter inner) : ConsoleFormatter(inner.Name)
{
    /// <summary>Whether standard output is connected to the journal.</summary>
    internal static bool ReceivesOutput => IsJournal(descriptor: 1);

    /// <summary>Whether standard error is connected to the journal.</summary>
    internal static bool ReceivesErrors => IsJournal(descriptor: 2);

    internal static string PrefixOf(LogLevel level) =>
        level switch
        {
            LogLevel.Critical => "<2>",
            LogLevel.Error => "<3>",
            LogLevel.Warning => "<4>",
            LogLevel.Information => "<6>",
            _ => "<7>",
        };

    public override void Write<TState>(in LogEntry<TState> logEntry, IExternalScopeProvider? scopeProvider, TextWriter textWriter)
    {
        using var entry = new StringWriter();
        inner.Write(logEntry, scopeProvider, entry);
        foreach (string line in entry.ToString().Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            textWriter.Write($"{PrefixOf(logEntry.LogLevel)}{line}\n");
        }
    }

    /// <summary>
    /// systemd sets <c>JOURNAL_STREAM</c> to the device and inode of the journal's socket. The variable alone proves nothing, because a
    /// process whose output is redirected inherits it too, for example in a CI job.
    /// </summary>
    private static bool IsJournal(int descriptor) =>
        Environment.GetEnvironmentVariable("JOURNAL_STREAM")?.Split(':') is [_, string inode]
        && new FileInfo($"/proc/self/fd/{descriptor}").LinkTarget == $"socket:[{inode}]";
}
