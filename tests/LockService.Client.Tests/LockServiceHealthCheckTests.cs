using System.Net;
using System.Security.Cryptography;
using System.Text;
using LockService.Contracts;
using LockService.Contracts.Service;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Xunit;
using static LockService.Client.Tests.FakeService;

namespace LockService.Client.Tests;

/// <summary>The health check, and <see cref="LockServiceClient.PingAsync"/> behind it.</summary>
public sealed class LockServiceHealthCheckTests : IDisposable
{
    private readonly string _keyFile = Path.GetTempFileName();

    public void Dispose() => File.Delete(_keyFile);

    [Fact]
    public async Task Key_without_permissions_is_healthy_and_a_wrong_or_missing_key_is_not()
    {
        string secret = new('a', 43);
        string hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.ASCII.GetBytes(secret)));
        await File.WriteAllTextAsync(
            _keyFile,
            $$"""{"principals":[{"name":"ada","keys":[{"id":"0123456789abcdef","sha256":"{{hash}}"}],"permissions":[]}]}"""
        );
        await using var host = new ConfiguredHost(new() { ["LockService:KeyFile"] = _keyFile });

        Assert.Equal(HealthStatus.Healthy, (await CheckAsync(new() { Url = host.Url, Key = $"0123456789abcdef.{secret}" })).Status);
        Assert.Equal(HealthStatus.Unhealthy, (await CheckAsync(new() { Url = host.Url, Key = "wrong" })).Status);
        Assert.Equal(HealthStatus.Unhealthy, (await CheckAsync(new() { Url = host.Url })).Status);
    }

    [Theory]
    [InlineData("down", "ready")]
    [InlineData("frozen", "ready")]
    [InlineData("unready", "ready")]
    [InlineData("ready", "frozen")]
    public async Task One_ready_instance_is_healthy(string first, string second) =>
        Assert.Equal(HealthStatus.Healthy, (await CheckAsync(first, second)).Status);

    [Theory]
    [InlineData("down", "down", LockServiceException.Unreachable)]
    [InlineData("unready", "unready", ErrorCodes.StoreUnavailable)]
    [InlineData("down", "rejecting", ErrorCodes.Unauthenticated)]
    [InlineData("down", "login-page", "Check the URL")]
    public async Task Without_a_ready_instance_the_check_gives_the_reason(string first, string second, string reason)
    {
        HealthCheckResult result = await CheckAsync(first, second);

        Assert.Equal(HealthStatus.Unhealthy, result.Status);
        Assert.Contains(reason, result.Description, StringComparison.Ordinal);
    }

    private static async Task<HealthCheckResult> CheckAsync(string first, string second)
    {
        using var instances = new FakeService();
        instances.Next = (request, cancellationToken) =>
            request.RequestUri!.Host switch
            {
                "ready" => Task.FromResult(Ok(new ProbeReply("ready"))),
                "unready" => Task.FromResult(Error(HttpStatusCode.ServiceUnavailable, ErrorCodes.StoreUnavailable)),
                "rejecting" => Task.FromResult(Error(HttpStatusCode.Unauthorized, ErrorCodes.Unauthenticated)),
                "login-page" => Task.FromResult(new HttpResponseMessage { Content = new StringContent("<html>") }),
                "frozen" => HangAsync(cancellationToken),
                _ => throw new HttpRequestException("Connection refused"),
            };
        return await CheckAsync(
            new()
            {
                Url = new($"http://{first}:1"),
                OtherUrls = [new($"http://{second}:2")],
                Handler = instances,
            }
        );
    }

    private static async Task<HealthCheckResult> CheckAsync(LockServiceOptions options)
    {
        await using var client = new LockServiceClient(options);
        var check = new LockServiceHealthCheck(client);
        return await check.CheckHealthAsync(new() { Registration = new("lockservice", check, HealthStatus.Unhealthy, tags: null) });
    }
}
