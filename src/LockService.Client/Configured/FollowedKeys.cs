using System.Net.ServerSentEvents;
using System.Text;
using LockService.Client.Calls;
using LockService.Contracts;
using Microsoft.Extensions.Configuration;

namespace LockService.Client.Configured;

/// <summary>Holds the keys under a prefix, and reads all of them anew when one changes: together they are of one moment.</summary>
/// <param name="calls">Sends the requests.</param>
/// <param name="prefix">What the keys begin with.</param>
/// <param name="isOptional">Whether the program starts without them if the service is away and there are no saved ones.</param>
/// <param name="saved">Keeps the last values; null for no file.</param>
/// <param name="tell">Hears of everything that goes wrong and does not end the program.</param>
internal sealed class FollowedKeys(ServiceCaller calls, string prefix, bool isOptional, SavedKeys? saved, Action<Exception> tell)
    : ConfigurationProvider,
        IDisposable
{
    /// <summary>Lists leave larger values out.</summary>
    private const int MaxListedBytes = 512 * 1024;

    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(5);

    /// <summary>How long the start of a program waits for a service that it does not need for that.</summary>
    private static readonly TimeSpan s_shortPatience = TimeSpan.FromSeconds(2);

    private readonly CancellationTokenSource _stop = new();
    private Task? _following;
    private bool _isKnown;
    private string? _told;

    /// <summary>The framework loads synchronously, at the start of the program.</summary>
    public override void Load()
    {
        Task.Run(StartAsync).GetAwaiter().GetResult();
        _following ??= Task.Run(FollowAsync);
    }

    public void Dispose()
    {
        _stop.Cancel();
        _stop.Dispose();
        calls.Dispose();
    }

    private async Task StartAsync()
    {
        bool canGoOn = isOptional || saved?.Exists == true || _isKnown;
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
        if (canGoOn)
        {
            limit.CancelAfter(s_shortPatience);
        }

        try
        {
            TakeIn(await ReadAsync(limit.Token).ConfigureAwait(false));
        }
        catch (Exception e) when (canGoOn && (e is LockServiceException { IsPassing: true } || limit.IsCancellationRequested))
        {
            if (!_isKnown && saved?.Read() is { } values)
            {
                Data = values;
            }

            Tell(
                new TimeoutException(
                    $"The service is away. Until it is back, the program goes on with {Data.Count} values that were known before.",
                    e
                )
            );
        }
    }

    /// <summary>Goes on whatever happens: a program that no longer hears of changes would look as if there were none.</summary>
    private async Task FollowAsync()
    {
        CancellationToken stop = _stop.Token;
        while (!stop.IsCancellationRequested)
        {
            try
            {
                IAsyncEnumerable<SseItem<byte[]>> events = new EventStream(calls, TimeProvider.System).FollowAsync(
                    ResourcePath.WithQuery("/v1/config", ("prefix", prefix)),
                    stop
                );
                await foreach (SseItem<byte[]> _ in events.ConfigureAwait(false))
                {
                    if (TakeIn(await ReadAsync(stop).ConfigureAwait(false)))
                    {
                        OnReload();
                    }

                    _told = null;
                }
            }
            catch (Exception e) when (!stop.IsCancellationRequested)
            {
                // What was read last stays, and the next stream begins with all keys.
                Tell(e);
                await Task.Delay(s_pause, TimeProvider.System, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException)
            {
                // The program ends.
            }
        }
    }

    /// <returns>Whether anything is new.</returns>
    private bool TakeIn(Dictionary<string, string?> values)
    {
        if (_isKnown && values.Count == Data.Count && values.All(one => Data.TryGetValue(one.Key, out string? old) && old == one.Value))
        {
            return false;
        }

        (Data, _isKnown) = (values, true);
        try
        {
            saved?.Write(values);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            Tell(e);
        }

        return true;
    }

    /// <summary>Tells each failure once, however often it comes again.</summary>
    private void Tell(Exception failure)
    {
        if (failure.Message == _told)
        {
            return;
        }

        _told = failure.Message;
        try
        {
            tell(failure);
        }
        catch (Exception)
        {
            // To follow the values matters more than whoever cannot even hear that something is wrong with them.
        }
    }

    private async Task<Dictionary<string, string?>> ReadAsync(CancellationToken cancellation)
    {
        var data = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase);
        IAsyncEnumerable<ConfigItem> items = calls.ListAsync<ConfigListReply, ConfigItem>(
            "/v1/config?values=true",
            prefix,
            page => new(page.Items, page.Next),
            cancellation
        );
        await foreach (ConfigItem item in items.ConfigureAwait(false))
        {
            string section = item.Key[prefix.Length..].Replace('.', ':').Trim(':');
            if (item.Size > MaxListedBytes)
            {
                await ReadAloneAsync(data, section, item.Key, cancellation).ConfigureAwait(false);
            }
            else if (item.Value is { } json)
            {
                Flatten(data, section, json);
            }
            else
            {
                data[section] = item.Text ?? item.Base64;
            }
        }

        return data;
    }

    private async Task ReadAloneAsync(Dictionary<string, string?> data, string section, string key, CancellationToken cancellation)
    {
        Answer answer = await calls.SendAsync(Call.Get(ResourcePath.Of("config", key)), cancellation).ConfigureAwait(false);
        if (!answer.IsUnless(ErrorCodes.NotFound))
        {
            return;
        }

        if (answer.ContentType?.Contains("json", StringComparison.OrdinalIgnoreCase) == true)
        {
            Flatten(data, section, new JsonText(answer.Body));
        }
        else
        {
            data[section] = Encoding.UTF8.GetString(answer.Body);
        }
    }

    /// <summary>The framework's own reader decides what JSON means, so that a key is read like a file of the same content. It wants an object at the top.</summary>
    private static void Flatten(Dictionary<string, string?> data, string section, JsonText json)
    {
        const string top = "top";
        using var document = new MemoryStream(Encoding.UTF8.GetBytes($"{{\"{top}\":{json}}}"));
        using var read = (ConfigurationRoot)new ConfigurationBuilder().AddJsonStream(document).Build();
        foreach ((string key, string? value) in read.AsEnumerable())
        {
            string path = $"{section}{key[top.Length..]}".Trim(':');
            if (value is not null && path.Length > 0)
            {
                data[path] = value;
            }
        }
    }
}
