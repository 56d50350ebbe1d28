using System.Buffers.Text;
using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Xunit;

namespace LockService.Integration.Tests.WebConsole;

/// <summary>A principal with an API key. Tests use it to call the HTTP API directly.</summary>
internal sealed class Operator
{
    private readonly string _id = Guid.NewGuid().ToString("n");
    private readonly string _secret = Base64Url.EncodeToString(RandomNumberGenerator.GetBytes(32));
    private readonly string _name;
    private readonly string[] _permissions;

    internal Operator(string name, params string[] permissions) => (_name, _permissions) = (name, permissions);

    internal string Key => $"{_id}.{_secret}";

    /// <summary>The principal's entry in the key file.</summary>
    internal object Entry =>
        new
        {
            name = _name,
            permissions = _permissions,
            keys = new[] { new { id = _id, sha256 = Convert.ToHexStringLower(SHA256.HashData(Encoding.ASCII.GetBytes(_secret))) } },
        };

    /// <summary>A client with the service's base address.</summary>
    internal HttpClient Http { get; set; } = null!;

    internal Task<JsonNode?> GetAsync(string path) => SendAsync(HttpMethod.Get, path);

    internal Task<JsonNode?> PostAsync(string path, object body, CancellationToken cancellationToken = default) =>
        SendAsync(HttpMethod.Post, path, body, cancellationToken);

    internal Task<JsonNode?> PutAsync(string path, object body) => SendAsync(HttpMethod.Put, path, body);

    internal Task<JsonNode?> DeleteAsync(string path) => SendAsync(HttpMethod.Delete, path);

    /// <summary>Stores a configuration value byte for byte.</summary>
    internal async Task PutBytesAsync(string path, byte[] value, string contentType)
    {
        using var content = new ByteArrayContent(value) { Headers = { ContentType = MediaTypeHeaderValue.Parse(contentType) } };
        await SendAsync(HttpMethod.Put, path, content);
    }

    /// <summary>Returns the response's body byte for byte, or null if the resource does not exist.</summary>
    internal async Task<byte[]?> GetBytesAsync(string path)
    {
        using HttpRequestMessage request = NewRequest(HttpMethod.Get, path);
        using HttpResponseMessage response = await Http.SendAsync(request);
        return response.StatusCode == HttpStatusCode.NotFound
            ? null
            : await response.EnsureSuccessStatusCode().Content.ReadAsByteArrayAsync();
    }

    private HttpRequestMessage NewRequest(HttpMethod method, string path) =>
        new(method, $"/v1/{path}") { Headers = { Authorization = new AuthenticationHeaderValue("Bearer", Key) } };

    private async Task<JsonNode?> SendAsync(
        HttpMethod method,
        string path,
        object? body = null,
        CancellationToken cancellationToken = default
    )
    {
        using HttpRequestMessage request = NewRequest(method, path);
        request.Content = body is null ? null : body as HttpContent ?? JsonContent.Create(body);
        using HttpResponseMessage response = await Http.SendAsync(request, cancellationToken);
        string text = await response.Content.ReadAsStringAsync(cancellationToken);
        Assert.True(response.IsSuccessStatusCode, $"{method} {path}: {text}");
        return text.Length > 0 ? JsonNode.Parse(text) : null;
    }
}
