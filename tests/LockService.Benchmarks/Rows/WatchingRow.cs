using System.Globalization;
using System.Net;
using System.Text;
using LockService.Benchmarks.Load;
using LockService.Testing;

namespace LockService.Benchmarks.Rows;

/// <summary>How soon a change of a configuration key is known to all who wait for it with long polls.</summary>
internal static class WatchingRow
{
    private const int Watchers = 1_000;
    private const int Changes = 50;
    private const string Path = "/v1/config/watched";

    /// <summary>In this time all have asked again, and wait.</summary>
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1);

    internal static OwnRow Row { get; } = new("watching", MeasureAsync);

    private static async Task MeasureAsync(PeerOptions options, Report report)
    {
        await using Site site = await Site.StartAsync(instances: 1);
        ServiceProcess service = (await site.ServicesAsync())[0];
        using var epoll = new Epoll();
        HttpConnection[] watchers =
        [
            .. Enumerable.Range(0, Watchers).Select(_ => new HttpConnection(new IPEndPoint(IPAddress.Loopback, service.Address.Port))),
        ];
        foreach ((int number, HttpConnection watcher) in watchers.Index())
        {
            watcher.WatchWith(epoll, number);
        }

        var milliseconds = new List<double>();
        string known = await ChangeAsync(service.Http, 0);
        for (int change = 1; change <= Changes; change++)
        {
            Array.ForEach(watchers, watcher => watcher.Send(HttpRequest.Get($"{Path}?waitMs=600000", $"If-None-Match: {known}\r\n")));
            await Task.Delay(s_pause, TimeProvider.System);
            long start = TimeProvider.System.GetTimestamp();
            Task<string> changed = ChangeAsync(service.Http, change);
            milliseconds.AddRange(await Task.Run(() => Answers(epoll, watchers, change, start)));
            known = await changed;
        }

        Array.ForEach(watchers, watcher => watcher.Dispose());
        milliseconds.Sort();
        report.Add(
            string.Create(
                CultureInfo.InvariantCulture,
                $"| from the sending of a change until {Watchers:N0} long polls have it, p99 | {milliseconds[milliseconds.Count * 99 / 100]:F0} ms | the median of them | {milliseconds[milliseconds.Count / 2]:F0} ms |  |  |"
            )
        );
    }

    /// <summary>After how many milliseconds each had the change.</summary>
    private static List<double> Answers(Epoll epoll, HttpConnection[] watchers, int change, long start)
    {
        var milliseconds = new List<double>();
        while (milliseconds.Count < watchers.Length)
        {
            int ready = epoll.Wait(milliseconds: 1_000);
            for (int i = 0; i < ready; i++)
            {
                if (watchers[epoll.Number(i)].TryReceive(out HttpAnswer answer))
                {
                    string body = Encoding.UTF8.GetString(answer.Body);
                    milliseconds.Add(
                        body == change.ToString(CultureInfo.InvariantCulture)
                            ? TimeProvider.System.GetElapsedTime(start).TotalMilliseconds
                            : throw new InvalidOperationException($"A watcher of change {change} was told {answer.Status} {body}")
                    );
                }
            }
        }

        return milliseconds;
    }

    /// <returns>The entity tag of the new value.</returns>
    private static async Task<string> ChangeAsync(HttpClient service, int value)
    {
        using var body = new StringContent(value.ToString(CultureInfo.InvariantCulture), Encoding.UTF8, "application/json");
        using HttpResponseMessage answer = await service.PutAsync(new Uri(Path, UriKind.Relative), body);
        return answer.EnsureSuccessStatusCode().Headers.ETag!.ToString();
    }
}
