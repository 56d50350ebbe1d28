namespace LockService.Api.Access;

/// <summary>
/// What a file says, read again every second, so that it does not matter how it is changed: in place, by a rename, or by another target of a link
/// above it, as Kubernetes does. While it cannot be used, what it said before counts.
/// </summary>
/// <param name="path">The file, of at most 1 MiB.</param>
/// <param name="read">
/// Makes of its bytes, and of what counted before, what counts from now on; null at first. Throws <see cref="FormatException"/> if it is broken.
/// </param>
/// <param name="clock">Times the reading.</param>
/// <param name="log">Is told once when the file breaks.</param>
internal sealed partial class ReloadedFile<T>(string path, Func<byte[], T?, TimeProvider, T> read, TimeProvider clock, ILogger log)
    : BackgroundService
    where T : class
{
    private const int MaxBytes = 1024 * 1024;

    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(1);

    private volatile T _content = read(ReadBytes(path), null, clock);
    private string? _mistake;

    internal T Content => _content;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(s_interval, clock);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            Refresh();
        }
    }

    private void Refresh()
    {
        string? mistake = null;
        try
        {
            _content = read(ReadBytes(path), _content, clock);
        }
        catch (Exception e)
        {
            // Whatever it is: what somebody writes into a file must not end the service.
            mistake = e.Message.ReplaceLineEndings(" ");
        }

        if (mistake is not null && mistake != _mistake)
        {
            Log.Broken(log, path, mistake);
        }
        else if (mistake is null && _mistake is not null)
        {
            Log.Mended(log, path);
        }

        _mistake = mistake;
    }

    /// <exception cref="FormatException">It is too large, or no plain file.</exception>
    internal static byte[] ReadBytes(string path)
    {
        using FileStream file = File.OpenRead(path);
        if (!file.CanSeek || file.Length > MaxBytes)
        {
            throw new FormatException("it is not a plain file of at most 1 MiB.");
        }

        byte[] bytes = new byte[file.Length];
        file.ReadExactly(bytes);
        return bytes;
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Error, "{Path} cannot be used, and what it said before still counts: {Mistake}")]
        internal static partial void Broken(ILogger log, string path, string mistake);

        [LoggerMessage(2, LogLevel.Information, "{Path} can be used again")]
        internal static partial void Mended(ILogger log, string path);
    }
}
