using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Telemetry;

/// <summary>The Prometheus metrics, and their use in the dashboards, alerts and monitoring guide.</summary>
[Collection(SharedMeasuredService.Name)]
[Trait("Category", "BothBuilds")]
public sealed partial class MetricsTests(MeasuredService service)
{
    private static readonly string s_alerts = Repository.File("deploy/helm/alerts.yaml");

    private static IEnumerable<string> Dashboards => Directory.EnumerateFiles(Repository.File("deploy/dashboards"), "*.json");

    [Fact]
    [Trait("Category", "Integration")]
    public async Task Metrics_in_dashboards_alerts_and_docs_exist_and_all_metrics_are_documented()
    {
        await UseAsync();
        string[] wanted =
        [
            .. Dashboards.SelectMany(Expressions).Append(await File.ReadAllTextAsync(s_alerts)).SelectMany(NamesIn).Distinct(),
        ];
        string[] told = [.. NamesIn(await File.ReadAllTextAsync(Repository.File("docs/operations/monitoring.md"))).Distinct()];
        Assert.True(wanted.Length > 30, $"only {wanted.Length} names were found");

        // The exporter caches its response for 300 ms, so the first one may predate this test.
        string[] late = ["lockservice_queues_ready", "lockservice_queues_wait_seconds", "lockservice_leases_hold_seconds"];
        string text = "";
        await Eventually.TrueAsync("the requests and the queue depths appear in the metrics", async () =>
        {
            text = (await service.Caller.GetAsync("/metrics")).Expect(200).Body;
            return late.All(name => text.Contains(name, StringComparison.Ordinal));
        });

        Assert.Matches("resilience_polly_strategy_events_total.*pipeline_name=\"zookeeper-write\"", text);

        // The embedded store has no servers. AlertTests checks that metric against a server.
        Assert.Equal(["lockservice_zookeeper_server_state"], wanted.Concat(told).Except(NamesIn(text)));
        Assert.Empty(Families().Matches(text).Select(family => family.Groups[1].Value).Where(IsOurs).Except(told));
        await Promtool.CheckAsync(RuntimeCounts().Replace(text, "${name}_value"), "check", "metrics");
    }

    [Fact]
    public async Task Request_duration_has_the_standard_labels()
    {
        (await service.Caller.PostAsync("/v1/counters/measured/increment")).Expect(200);

        string[] common = ["http_route=\"/v1/counters/{name}/increment\"", "http_response_status_code=\"200\"", "url_scheme=\"http\""];
        await WaitForRequestSeriesAsync(service.Caller, [.. common, "network_protocol_version=\"1.1\""]);
    }

    [Fact]
    [Trait("Category", "Integration")]
    public async Task Server_errors_have_their_problem_code_as_error_type()
    {
        await using ServiceProcess offline = await ServiceProcess.StartAsync(ServiceProcess.Executable, $"127.0.0.1:{FreePort.Next()}");
        var caller = new Caller(offline.Http);

        (await caller.GetAsync("/readyz")).ExpectProblem(503, "store-unavailable");

        await WaitForRequestSeriesAsync(caller, "error_type=\"store-unavailable\"", "http_route=\"/readyz\"");
    }

    [Fact]
    [Trait("Category", "Integration")]
    public async Task Principal_that_is_rejected_at_its_share_shows_in_the_next_scrape()
    {
        await using StandaloneService small = await StandaloneService.StartAsync(
            [],
            ["EmbeddedMaxMegabytes=8", "PrincipalSharePercent=50"]
        );
        string message = $$"""{"body":"{{new string('x', 50_000)}}"}""";
        Response response;
        do
        {
            response = await small.Caller.PostAsync("/v1/queues/full/enqueue", message);
        } while ((int)response.Status == 201);

        string text = (await small.Caller.GetAsync("/metrics")).Expect(200).Body;

        Assert.Equal("stored bytes of one principal", response.ExpectProblem(429, "quota-exceeded").Text("what"));
        Assert.InRange(ValueOf("size_bytes") / ValueOf("size_limit_bytes"), 0.9, 1.25);

        double ValueOf(string gauge) =>
            double.Parse(
                Assert.Single(Regex.Matches(text, $@"(?m)^lockservice_store_principal_{gauge}\b\S* (\S+)")).Groups[1].Value,
                CultureInfo.InvariantCulture
            );
    }

    [Fact]
    public async Task Rejections_have_their_problem_code_as_error_type()
    {
        (await service.Caller.PostAsync("/v1/queues/measured/enqueue", "{}")).ExpectProblem(400, "invalid-request");

        await WaitForRequestSeriesAsync(service.Caller, "error_type=\"invalid-request\"");
    }

    [Fact]
    public Task Runtime_instruments_ending_in_count_are_sent_to_the_collector() =>
        Eventually.TrueAsync("the metric has arrived", () => service.Receiver.Has("/v1/metrics", "dotnet.thread_pool.thread.count"));

    [Fact]
    [Trait("Category", "Integration")]
    public async Task Alert_rules_pass_their_unit_tests()
    {
        await Promtool.CheckAsync("", "check", "rules", s_alerts);
        await Promtool.CheckAsync("", "test", "rules", Repository.File("tests/LockService.Api.Tests/Telemetry/alerts.test.yaml"));
    }

    [Fact]
    public void Every_metric_in_alerts_and_dashboards_is_selected_by_job()
    {
        Assert.NotEmpty(Dashboards.SelectMany(Expressions));
        foreach (string text in Dashboards.SelectMany(Expressions).Append(File.ReadAllText(s_alerts)))
        {
            Assert.DoesNotMatch(@"\b(lockservice|zookeeper_client|http_server|kestrel|dotnet)_\w+\b(?!\{job=)", text);
        }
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
    [Trait("Category", "Integration")]
    public async Task Every_dashboard_query_is_valid_PromQL()
    {
        string[] expressions = [.. Dashboards.SelectMany(Expressions)];
        string rules = string.Join(
            '\n',
            expressions.Select(
                (expression, i) =>
                    $"  - record: panel_{i}\n    expr: {expression.Replace("$__rate_interval", "5m", StringComparison.Ordinal)}"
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

    private static Task WaitForRequestSeriesAsync(Caller caller, params string[] labels) =>
        Eventually.TrueAsync($"a request series has {string.Join(", ", labels)}", async () =>
            (await caller.GetAsync("/metrics"))
                .Expect(200)
                .Body.Split('\n')
                .Where(line => line.StartsWith("http_server_request_duration_seconds_count", StringComparison.Ordinal))
                .Any(line => labels.All(label => line.Contains(label, StringComparison.Ordinal)))
        );

    /// <summary>Triggers the metrics that appear only after their first event.</summary>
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

    /// <summary>
    /// Finds the metric names in a text. Labels, in braces or after "by", are removed first because some have the same prefix as metrics.
    /// </summary>
    private static IEnumerable<string> NamesIn(string text) => Names().Matches(Labels().Replace(text, "")).Select(name => name.Value);

    private static bool IsOurs(string family) =>
        family.StartsWith("lockservice_", StringComparison.Ordinal) || family.StartsWith("zookeeper_", StringComparison.Ordinal);

    [GeneratedRegex(@"\{[^{}]*\}|by \([^()]*\)")]
    private static partial Regex Labels();

    [GeneratedRegex(@"\b(lockservice|zookeeper|http|kestrel|dotnet)_[a-z_]+")]
    private static partial Regex Names();

    /// <summary>
    /// OpenTelemetry's standard names for some runtime gauges end in <c>count</c>. Prometheus accepts them, but promtool's style check
    /// reserves that suffix for histograms, so they are renamed before that check.
    /// </summary>
    [GeneratedRegex(@"\b(?<name>dotnet_\w+)_count\b")]
    private static partial Regex RuntimeCounts();

    [GeneratedRegex(@"^# TYPE (\S+)", RegexOptions.Multiline)]
    private static partial Regex Families();
}
