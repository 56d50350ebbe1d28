using System.Globalization;
using System.Text;
using LockService.Api.Settings;
using Serilog;
using Serilog.Core;
using Serilog.Events;
using Serilog.Sinks.File;

namespace LockService.Api.Audit;

/// <summary>
/// Writes audit lines through Serilog's rolling file sink: <c>audit.log</c>, then <c>audit_001.log</c>, and so on. Serilog normally drops
/// what it cannot write. This class throws instead, so that <see cref="BackgroundAuditWriter"/> keeps the lines and retries. Not
/// thread-safe.
/// </summary>
/// <param name="path">The first file.</param>
/// <param name="maxBytes">A new file is started by the first write after the current one has reached this size.</param>
internal sealed class AuditFile(string path, long maxBytes) : FileLifecycleHooks, ILoggingFailureListener, IDisposable
{
    private const int RetainedFiles = 10;

    private Logger? _logger;
    private string? _currentPath;
    private string? _failure;

    /// <summary>Appends complete lines and flushes them to the operating system. Creates the file even if there are none.</summary>
    /// <exception cref="IOException">The lines were not written, or only in part.</exception>
    internal void Write(ReadOnlySpan<byte> lines)
    {
        // The sink would keep writing to a deleted file, and after a failure it would wait 30 minutes before opening the file again.
        if (_failure is not null || !File.Exists(_currentPath))
        {
            Reopen();
        }

        _logger!.Information("{Lines}", Encoding.UTF8.GetString(lines));
        if (_failure is not null)
        {
            throw new IOException($"{Setting.Section}:{nameof(GuardOptions.AuditFile)}: cannot write to {path}: {_failure}");
        }
    }

    /// <summary>Hides the file from other users. Its group, typically the log collector's, can still read it.</summary>
    public override Stream OnFileOpened(string path, Stream underlyingStream, Encoding encoding)
    {
        _currentPath = path;
        if (!OperatingSystem.IsWindows() && underlyingStream.Length == 0)
        {
            try
            {
                File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead);
            }
            catch (UnauthorizedAccessException)
            {
                // The operator created the file under another user, and chose its mode.
            }
        }

        return underlyingStream;
    }

    public void OnLoggingFailed(
        object sender,
        LoggingFailureKind kind,
        string message,
        IReadOnlyCollection<LogEvent>? events,
        Exception? exception
    )
    {
        // A failure without events, such as an old file that cannot be deleted, lost no lines.
        if (events is not null)
        {
            _failure = exception?.Message ?? message;
        }
    }

    public void Dispose()
    {
        try
        {
            _logger?.Dispose();
        }
        catch (IOException)
        {
            // Closing flushes the rest of a write that has already been reported as failed.
        }
    }

    private void Reopen()
    {
        Dispose();
        _logger = new LoggerConfiguration()
            .WriteTo.Fallible(
                sink =>
                    sink.File(
                        path,
                        outputTemplate: "{Lines:l}",
                        formatProvider: CultureInfo.InvariantCulture,
                        fileSizeLimitBytes: maxBytes,
                        rollOnFileSizeLimit: true,
                        retainedFileCountLimit: RetainedFiles,
                        hooks: this
                    ),
                this
            )
            .CreateLogger();
        _failure = null;
    }
}
