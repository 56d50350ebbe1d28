using System.Security.Cryptography;
using System.Text;
using LockService.Store.Background;

namespace LockService.Api.Settings;

/// <summary>
/// Re-reads files every second until the host is disposed. Polling notices every kind of change, which file system notifications do not:
/// an edit in place, a rename, or a new target of a symbolic link further up the path, as with Kubernetes secrets.
/// </summary>
internal sealed partial class FileReloader(BackgroundWork background, TimeProvider clock, ILogger<FileReloader> log) : IDisposable
{
    private const int MaxBytes = 1024 * 1024;

    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _disposed = new();

    /// <summary>Reads a file now and keeps the result up to date. While the file is invalid, the last valid content stays in use.</summary>
    /// <param name="path">The file, of at most 1 MiB.</param>
    /// <param name="parse">Receives the bytes and the previous content (null at first). Throws if the bytes are invalid.</param>
    internal ReloadedFile<T> Watch<T>(string path, Func<byte[], T?, T> parse)
        where T : class
    {
        byte[] first = ReadRaw(path);
        var file = new ReloadedFile<T>(parse(ToUtf8(first), null));
        string? loggedDigest = null;
        LogIfNew(first);
        background.Start("reloading a file", () => PollAsync(path, Reload));
        return file;

        void Reload()
        {
            byte[] bytes = ReadRaw(path);
            file.Content = parse(ToUtf8(bytes), file.Content);
            LogIfNew(bytes);
        }

        void LogIfNew(byte[] bytes)
        {
            string digest = Convert.ToHexStringLower(SHA256.HashData(bytes));
            if (digest != loggedDigest)
            {
                Log.Loaded(log, path, digest);
                loggedDigest = digest;
            }
        }
    }

    public void Dispose() => _disposed.Cancel();

    /// <summary>Reads a file. Text with a byte order mark, which Windows PowerShell writes, is returned as plain UTF-8.</summary>
    /// <exception cref="FormatException">The file is larger than 1 MiB or is not a regular file.</exception>
    internal static byte[] ReadBytes(string path) => ToUtf8(ReadRaw(path));

    private static byte[] ReadRaw(string path)
    {
        // Sharing lets an operator on Windows replace the file while it is being read.
        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        if (!file.CanSeek || file.Length > MaxBytes)
        {
            throw new FormatException("it is not a regular file of at most 1 MiB.");
        }

        byte[] bytes = new byte[file.Length];
        file.ReadExactly(bytes);
        return bytes;
    }

    private static byte[] ToUtf8(byte[] bytes)
    {
        // Latin-1 stands for "no byte order mark", as in a PKCS #12 file.
        using var reader = new StreamReader(new MemoryStream(bytes), Encoding.Latin1, detectEncodingFromByteOrderMarks: true);
        string text = reader.ReadToEnd();
        return reader.CurrentEncoding == Encoding.Latin1 ? bytes : Encoding.UTF8.GetBytes(text);
    }

    private async Task PollAsync(string path, Action reload)
    {
        using var timer = new PeriodicTimer(s_interval, clock);
        string? loggedError = null;
        while (await timer.WaitForNextTickAsync(_disposed.Token))
        {
            string? error = null;
            try
            {
                reload();
            }
            catch (Exception e)
            {
                // No file content may crash the service or stop the polling.
                error = e.Message.ReplaceLineEndings(" ");
            }

            if (error is not null && error != loggedError)
            {
                Log.Invalid(log, path, error);
            }
            else if (error is null && loggedError is not null)
            {
                Log.ValidAgain(log, path);
            }

            loggedError = error;
        }
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Error, "{Path} cannot be used, so its previous content stays in effect: {Error}")]
        internal static partial void Invalid(ILogger log, string path, string error);

        [LoggerMessage(2, LogLevel.Information, "{Path} can be used again")]
        internal static partial void ValidAgain(ILogger log, string path);

        [LoggerMessage(3, LogLevel.Information, "Loaded {Path}, whose SHA-256 is {Digest}")]
        internal static partial void Loaded(ILogger log, string path, string digest);
    }
}
