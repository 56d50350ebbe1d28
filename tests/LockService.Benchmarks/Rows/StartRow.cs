using System.Diagnostics;
using System.Globalization;
using LockService.Benchmarks.Load;
using LockService.Testing;

namespace LockService.Benchmarks.Rows;

/// <summary>What a newcomer sees: the last commit is cloned, and started by <c>deploy/run.sh</c>, for the first time and again.</summary>
internal static class StartRow
{
    private static readonly TimeSpan s_first = TimeSpan.FromSeconds(10);

    /// <summary>How long the runtime may go on compiling.</summary>
    private static readonly TimeSpan s_warmUp = TimeSpan.FromSeconds(25);

    private static readonly TimeSpan s_build = TimeSpan.FromMinutes(10);

    internal static OwnRow Row { get; } = new("start", MeasureAsync);

    private static async Task MeasureAsync(PeerOptions options, Report report)
    {
        string clone = Directory.CreateTempSubdirectory("lockservice-clone-").FullName;
        var address = new Uri($"http://127.0.0.1:{FreePort.Next()}");
        long cloned = TimeProvider.System.GetTimestamp();
        await RunAsync("git", "clone", "--quiet", Repository.Root, clone);
        await WhileServingAsync(clone, address, async (_, _) =>
        {
            using var one = new HttpLoad([address], [], [LockRows.OwnLocks().First()]);
            one.RunOnce();
            Add($"| clone to first lock | {TimeProvider.System.GetElapsedTime(cloned).TotalSeconds:F1} s | | | | ≤ 10 s |");
            await CompareWithWarmAsync("the very first start");
        });

        var starts = new List<double>();
        for (int round = 0; round < options.Rounds; round++)
        {
            await WhileServingAsync(clone, address, (_, ready) => Task.Run(() => starts.Add(ready.TotalSeconds)));
        }

        Add($"| later start to ready | {starts.Order().ElementAt(starts.Count / 2):F2} s | | | | ≤ 0.6 s |");
        await WhileServingAsync(clone, address, (_, _) => CompareWithWarmAsync("a later start"));
        await WhileServingAsync(clone, address, (service, _) =>
        {
            Add($"| resident memory after the start, embedded store | {ProcessFigures.MemoryMiB(service):F0} MiB | | | | ≤ 90 MB |");
            HoldingRow.Fill(address);
            Add(
                $"| resident memory with {HoldingRow.Held:N0} held locks, embedded store | {ProcessFigures.MemoryMiB(service):F0} MiB | | | | ≤ 250 MB |"
            );
            return Task.CompletedTask;
        });
        Directory.Delete(clone, recursive: true);

        void Add(FormattableString line) => report.Add(FormattableString.Invariant(line));

        async Task CompareWithWarmAsync(string start)
        {
            double first = Measure(address, s_first);
            await Eventually.TrueAsync(
                "the program for the next start is built",
                () => File.Exists($"{clone}/artifacts/run-ahead/.built"),
                s_build
            );
            Measure(address, s_warmUp);
            double warm = Measure(address, s_first);
            Add(
                $"| lock cycles/s in the first {s_first.TotalSeconds} s after {start} | {first:N0} | service, warm | {warm:N0} | {first / warm:0.##}x | ≥ 0.9x |"
            );
        }
    }

    private static double Measure(Uri address, TimeSpan time)
    {
        using var load = new HttpLoad([address], [], [.. LockRows.OwnLocks()]);
        Figure figure = load.Run(time);
        Console.WriteLine($"  {Report.Details(figure)}");
        return figure.PerSecond;
    }

    /// <summary>Starts the service, has somebody use it who is told its process and how long it took to be ready, and stops it.</summary>
    private static async Task WhileServingAsync(string clone, Uri address, Func<int, TimeSpan, Task> use)
    {
        var start = new ProcessStartInfo("sh", ["-c", "exec deploy/run.sh > log 2>&1"])
        {
            WorkingDirectory = clone,
            Environment = { ["ASPNETCORE_URLS"] = $"{address}" },
        };
        ServiceProcess.HideTestVariables(start);
        using var http = new HttpClient { BaseAddress = address };
        long begun = TimeProvider.System.GetTimestamp();
        using Process script = Process.Start(start)!;
        try
        {
            await Eventually.TrueAsync(
                "the service is ready",
                () => script.HasExited ? throw new InvalidOperationException(File.ReadAllText($"{clone}/log")) : IsReadyAsync(http),
                s_build
            );
            TimeSpan ready = TimeProvider.System.GetElapsedTime(begun);
            string oldestChild = File.ReadAllText($"/proc/{script.Id}/task/{script.Id}/children").Split(' ')[0];
            await use(int.Parse(oldestChild, CultureInfo.InvariantCulture), ready);
        }
        finally
        {
            await RunAsync("sh", "-c", $"kill {script.Id}");
            await script.WaitForExitAsync();
        }
    }

    private static async Task<bool> IsReadyAsync(HttpClient http)
    {
        try
        {
            using HttpResponseMessage answer = await http.GetAsync(new Uri("/readyz", UriKind.Relative));
            return answer.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    private static async Task RunAsync(params string[] command)
    {
        using Process process = Process.Start(command[0], command[1..]);
        await process.WaitForExitAsync();
    }
}
