using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Telemetry;

/// <summary>What Prometheus reads, and what dashboards, alerts and the page about metrics make of it.</summary>
[Collection(SharedMeasuredService.Name)]
public sealed partial class MetricsTests(MeasuredService service)
{
    private static readonly string s_alerts = Repository.File("deploy/helm/alerts.yaml");

    private static IEnumerable<string> Dashboards => Directory.EnumerateFiles(Repository.File("deploy/dashboards"), "*.json");

    [Fact]
    public async Task What_dashboards_alerts_and_the_page_name_is_measured_and_the_page_leaves_out_nothing()
    {
        await UseAsync();
        string[] wanted =
        [
            .. Dashboards.SelectMany(Expressions).Append(await File.ReadAllTextAsync(s_alerts)).SelectMany(NamesIn).Distinct(),
        ];
        string[] told = [.. NamesIn(await File.ReadAllTextAsync(Repository.File("docs/metrics.md"))).Distinct()];
        Assert.True(wanted.Length > 30, $"only {wanted.Length} names were found");

        // The exporter repeats an answer for 300 ms, which may be that for the test before.
        string[] late = ["lockservice_queues_ready", "lockservice_queues_wait_seconds", "lockservice_leases_hold_seconds"];
        string text = "";
        await Eventually.TrueAsync("the use and the messages of all queues were counted", async () =>
        {
            text = (await service.Caller.GetAsync("/metrics")).Expect(200).Body;
            return late.All(name => text.Contains(name, StringComparison.Ordinal));
        });

        Assert.Empty(wanted.Concat(told).Except(NamesIn(text)));
        Assert.Empty(Families().Matches(text).Select(family => family.Groups[1].Value).Where(IsOurs).Except(told));
        await Promtool.CheckAsync(text, "check", "metrics");
    }

    [Fact]
    public async Task Alerts_do_what_their_tests_say()
    {
        await Promtool.CheckAsync("", "check", "rules", s_alerts);
        await Promtool.CheckAsync("", "test", "rules", Repository.File("tests/LockService.Api.Tests/Telemetry/alerts.test.yaml"));
    }

    [Fact]
    public async Task Only_listed_names_are_labels()
    {
        foreach (string name in new[] { "listed", "listed-not", "team%2Fa", "team%2Fb" })
        {
            (await service.Caller.PostAsync($"/v1/locks/{name}/acquire")).Expect(200);
            (await service.Caller.PostAsync($"/v1/queues/{name}/enqueue", """{"body":1}""")).Expect(201);
        }

        string text = "";
        await Eventually.TrueAsync("each is counted under its label", async () =>
        {
            text = (await service.Caller.GetAsync("/metrics")).Expect(200).Body;
            return Has("queues_ready", "listed", 1)
                && Has("leases_wait_seconds_count", "listed", 1)
                && Has("leases_wait_seconds_count", "team/*", 2);
        });
        Assert.DoesNotMatch("listed-not|team/[ab]", text);

        bool Has(string metric, string name, int value) =>
            Regex.IsMatch(text, $$"""lockservice_{{metric}}\{.*\bname="{{Regex.Escape(name)}}".*\} {{value}}\b""");
    }

    [Fact]
    public async Task Prometheus_understands_every_panel()
    {
        string[] expressions = [.. Dashboards.SelectMany(Expressions)];
        string rules = string.Join(
            '\n',
            expressions.Select(
                (one, i) => $"  - record: panel_{i}\n    expr: {one.Replace("$__rate_interval", "5m", StringComparison.Ordinal)}"
            )
        );
        string file = Path.GetTempFileName();
        try
        {
            await File.WriteAllTextAsync(file, $"groups:\n- name: panels\n  rules:\n{rules}\n");
            await Promtool.CheckAsync("", "check", "rules", file);
        }
        finally
        {
            File.Delete(file);
        }
    }

    /// <summary>Does once what is measured only when it happens.</summary>
    private async Task UseAsync()
    {
        string lease = (await service.Caller.PostAsync("/v1/locks/used/acquire")).Expect(200).Text("leaseId");
        (await service.Caller.PostAsync("/v1/locks/used/release", $$"""{"leaseId":"{{lease}}"}""")).Expect(204);
        (await service.Caller.PostAsync("/v1/queues/used/enqueue", """{"body":1}""")).Expect(201);
        (await service.Caller.PostAsync("/v1/queues/used/dequeue")).Expect(200);
    }

    private static IEnumerable<string> Expressions(string dashboard) =>
        from panel in JsonNode.Parse(File.ReadAllText(dashboard))!["panels"]!.AsArray()
        from target in panel!["targets"] as JsonArray ?? []
        select (string)target!["expr"]!;

    /// <summary>The names of metrics in a text. Labels begin like those of HTTP, and are in braces or behind "by".</summary>
    private static IEnumerable<string> NamesIn(string text) => Names().Matches(Labels().Replace(text, "")).Select(name => name.Value);

    private static bool IsOurs(string family) =>
        family.StartsWith("lockservice_", StringComparison.Ordinal) || family.StartsWith("zookeeper_", StringComparison.Ordinal);

    [GeneratedRegex(@"\{[^{}]*\}|by \([^()]*\)")]
    private static partial Regex Labels();

    [GeneratedRegex(@"\b(lockservice|zookeeper|http|kestrel|dotnet)_[a-z_]+")]
    private static partial Regex Names();

    [GeneratedRegex(@"^# TYPE (\S+)", RegexOptions.Multiline)]
    private static partial Regex Families();
}
