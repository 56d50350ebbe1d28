using System.Globalization;
using System.Text.RegularExpressions;
using LockService.Testing;

namespace LockService.Benchmarks.Observers;

/// <summary>An HTTP probe as the kubelet sends it: one request in each period, never two at a time, and each on a new connection.</summary>
internal sealed record Probe(string Path, TimeSpan Period, TimeSpan Timeout, int FailureThreshold)
{
    internal static Probe Liveness => FromChart("livenessProbe");

    internal static Probe Readiness => FromChart("readinessProbe");

    /// <summary>Probes a server until <paramref name="stop"/> completes, and returns whether each request succeeded.</summary>
    internal async Task<List<bool>> RunAsync(Uri server, Task stop)
    {
        using var http = new HttpClient { Timeout = Timeout, DefaultRequestHeaders = { ConnectionClose = true } };

        // The load begins first, so that even the first request meets it.
        await Task.Delay(TimeSpan.FromSeconds(1), TimeProvider.System);
        using var timer = new PeriodicTimer(Period);
        List<bool> results = [];
        while (!stop.IsCompleted)
        {
            results.Add(await SucceedsAsync(http, server));
            await Task.WhenAny(stop, timer.WaitForNextTickAsync().AsTask());
        }

        return results;
    }

    /// <summary>Counts how often <see cref="FailureThreshold"/> requests in a row failed.</summary>
    internal int CountThresholds(List<bool> results)
    {
        (int inARow, int reached) = (0, 0);
        foreach (bool succeeded in results)
        {
            inARow = succeeded ? 0 : inARow + 1;
            if (inARow == FailureThreshold)
            {
                (inARow, reached) = (0, reached + 1);
            }
        }

        return reached;
    }

    private static Probe FromChart(string name)
    {
        string chart = File.ReadAllText(Repository.File("deploy/helm/templates/lockservice.yaml"));
        string probe = chart[chart.IndexOf($"{name}:", StringComparison.Ordinal)..];
        return new Probe(
            Value("path"),
            TimeSpan.FromSeconds(Number("periodSeconds")),
            TimeSpan.FromSeconds(Number("timeoutSeconds")),
            Number("failureThreshold")
        );

        string Value(string key) => Regex.Match(probe, $@"{key}: ([/\w]+)").Groups[1].Value;

        int Number(string key) => int.Parse(Value(key), CultureInfo.InvariantCulture);
    }

    private async Task<bool> SucceedsAsync(HttpClient http, Uri server)
    {
        try
        {
            using HttpResponseMessage response = await http.GetAsync(new Uri(server, Path));
            return response.IsSuccessStatusCode;
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException)
        {
            return false;
        }
    }
}
