using System.Text.Json.Nodes;

namespace LockService.Api.Tests.Fuzzing;

/// <summary>
/// A stateful fuzzer driven by openapi.yaml. Several concurrent clients each pick a resource, send it a random sequence of operations, and carry
/// lease ids, message ids, versions and tokens from responses into later requests. A server error, a hang or an undocumented response is a finding.
/// </summary>
/// <remarks>The seed fixes each client's random choices, but not how the clients interleave, so a finding comes with the requests that led to it.</remarks>
internal sealed class ApiFuzzer(ApiDocument document, HttpClient http, long minLeaseMs)
{
    private const int Clients = 4;
    private const int HistoryLength = 25;
    private const int MaxLineLength = 500;

    private static readonly TimeSpan s_hangTimeout = TimeSpan.FromSeconds(60);

    private readonly ResponseChecker _checker = new(document);
    private readonly Lock _lock = new();
    private readonly Dictionary<string, Queue<string>> _histories = [];
    private volatile bool _hasHung;

    /// <summary>A description of the first occurrence of each finding, by operation and error.</summary>
    internal SortedDictionary<string, string> Findings { get; } = new(StringComparer.Ordinal);

    /// <summary>How often each operation returned each status, by operation id.</summary>
    internal SortedDictionary<string, SortedDictionary<int, int>> Statuses { get; } = new(StringComparer.Ordinal);

    internal Task RunAsync(int seed, int requests) =>
        Task.WhenAll(
            Enumerable.Range(0, Clients).Select(client => RunClientAsync(new Random((seed * Clients) + client), requests / Clients))
        );

    private async Task RunClientAsync(Random random, int requests)
    {
        var observed = new ObservedValues(random);
        var generator = new RequestGenerator(document, random, observed, minLeaseMs);
        FuzzRequest? previous = null;
        foreach ((ApiOperation operation, string name) in Plan(random).Take(requests).TakeWhile(_ => !_hasHung))
        {
            // A client that got no response sends the same request again.
            bool isRetry = previous is not null && previous.Headers.ContainsKey("Idempotency-Key") && random.Next(3) == 0;
            previous = isRetry ? previous! : generator.Generate(operation, name);
            await SendAsync(previous, observed);
        }
    }

    /// <summary>An endless series of operations. Each round covers every operation, mixed with others on the same resource.</summary>
    private IEnumerable<(ApiOperation Operation, string Name)> Plan(Random random)
    {
        ApiOperation[][] kinds = [.. document.Operations.GroupBy(operation => operation.Kind).Select(kind => kind.ToArray())];
        ApiOperation[] crossCutting =
        [
            .. document.Operations.Where(operation => operation.Kind is "leases" or "transactions" || operation.Id == "putConfig"),
        ];
        ApiOperation[] others = [.. document.Operations, .. Enumerable.Repeat(crossCutting, 30).SelectMany(operations => operations)];
        while (true)
        {
            random.Shuffle(kinds);
            foreach (ApiOperation[] kind in kinds)
            {
                string name = random.GetItems(RequestGenerator.Names, 1)[0];
                ApiOperation[] posts = Array.FindAll(kind, operation => operation.Method == HttpMethod.Post);

                // Extra POSTs build up state faster than DELETEs remove it. Operations of other kinds, above all those that
                // accept any lease, then act on that state.
                ApiOperation[] sequence = [.. kind, .. posts, .. posts, .. random.GetItems(others, kind.Length / 2)];
                random.Shuffle(sequence);
                foreach (ApiOperation operation in sequence)
                {
                    yield return (operation, name);
                }
            }
        }
    }

    private async Task SendAsync(FuzzRequest request, ObservedValues observed)
    {
        using var timeout = new CancellationTokenSource(s_hangTimeout);
        using HttpRequestMessage message = request.ToMessage();
        try
        {
            using HttpResponseMessage response = await http.SendAsync(message, HttpCompletionOption.ResponseHeadersRead, timeout.Token);
            string? mediaType = response.Content.Headers.ContentType?.MediaType;
            bool isStream = mediaType == "text/event-stream" && response.Content.Headers.ContentLength is null;
            string body = isStream ? "" : await response.Content.ReadAsStringAsync(timeout.Token);
            string? error = _checker.FindError(request.Operation, (int)response.StatusCode, mediaType, body);
            Report(request, (int)response.StatusCode, body, error);
            if (error is null && response.IsSuccessStatusCode)
            {
                Observe(request, response, body, observed);
            }
        }
        catch (OperationCanceledException)
        {
            _hasHung = true;
            Report(request, 0, "", $"no response within {s_hangTimeout.TotalSeconds} s");
        }
        catch (HttpRequestException e)
        {
            Report(request, 0, "", $"broken response: {e.Message}");
        }
    }

    private static void Observe(FuzzRequest request, HttpResponseMessage response, string body, ObservedValues observed)
    {
        foreach ((string name, IEnumerable<string> values) in response.Headers)
        {
            observed.Record(request.Resource, name, values.First());
        }

        bool isStoredValue = response.Headers.Contains("X-Config-Version");
        if (!isStoredValue && response.Content.Headers.ContentType?.MediaType == "application/json")
        {
            observed.Record(request.Resource, "", JsonNode.Parse(body));
        }
    }

    private void Report(FuzzRequest request, int status, string body, string? error)
    {
        lock (_lock)
        {
            Statuses.TryAdd(request.Operation.Id, []);
            SortedDictionary<int, int> counts = Statuses[request.Operation.Id];
            counts[status] = counts.GetValueOrDefault(status) + 1;

            _histories.TryAdd(request.Resource, []);
            Queue<string> history = _histories[request.Resource];
            history.Enqueue($"{Shorten(request.ToString())}\n    -> {status} {Shorten(body)}");
            if (history.Count > HistoryLength)
            {
                history.Dequeue();
            }

            if (error is not null)
            {
                Findings.TryAdd($"{request.Operation.Id}: {error}", string.Join('\n', history));
            }
        }
    }

    private static string Shorten(string text) => text.Length <= MaxLineLength ? text : $"{text[..MaxLineLength]}...";
}
