using System.Text.Json.Nodes;
using LockService.Testing;

namespace LockService.Integration.Tests.Deploy;

/// <summary>A Prometheus that scrapes one instance. It loads the shipped alerts without their delays, and with one second for their thresholds of several minutes.</summary>
internal sealed class Prometheus : IAsyncDisposable
{
    private const string Script = """
        sed -E '/^ *(for|keep_firing_for|interval): /d; s/ offset [0-9]+m//; s/[0-9]+( # \w+Seconds)$/1\1/' "$REPOSITORY/deploy/helm/alerts.yaml" > alerts.yaml
        cat > prometheus.yaml << END
        global: { scrape_interval: 2s, evaluation_interval: 500ms }
        rule_files: [alerts.yaml]
        scrape_configs: [{ job_name: lockservice, static_configs: [{ targets: ["$2"] }] }]
        END
        prometheus --config.file prometheus.yaml --storage.tsdb.path data --web.enable-admin-api --web.listen-address "$1"
        """;

    private readonly HttpClient _http = new() { BaseAddress = new Uri($"http://127.0.0.1:{FreePort.Next()}") };
    private readonly Shell _shell;

    internal Prometheus(Uri instance) => _shell = new Shell(Script, _http.BaseAddress!.Authority, instance.Authority);

    internal bool IsReady => _shell.Output.Any(line => line.Contains("Server is ready", StringComparison.Ordinal));

    internal async Task<bool> FindsAsync(string query) =>
        (await GetAsync($"query?query={Uri.EscapeDataString(query)}"))["result"]!.AsArray().Count > 0;

    internal async Task<JsonArray> RulesAsync() => (await GetAsync("rules"))["groups"]![0]!["rules"]!.AsArray();

    /// <summary>Until the next scrape, this looks as if no instance had been discovered.</summary>
    internal async Task DeleteScrapeResultsAsync()
    {
        using HttpResponseMessage response = await _http.PostAsync("/api/v1/admin/tsdb/delete_series?match[]=up", content: null);
        response.EnsureSuccessStatusCode();
    }

    public ValueTask DisposeAsync()
    {
        _http.Dispose();
        return _shell.DisposeAsync();
    }

    private async Task<JsonNode> GetAsync(string path) => (await _http.GetFromJsonAsync<JsonNode>($"/api/v1/{path}"))!["data"]!;
}
