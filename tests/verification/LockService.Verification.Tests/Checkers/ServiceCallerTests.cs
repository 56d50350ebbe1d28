using System.Net;
using LockService.Testing.Histories;
using Xunit;

namespace LockService.Verification.Tests.Checkers;

public sealed class ServiceCallerTests
{
    [Theory]
    [InlineData("/v1/transactions")]
    [InlineData("/v1/counters/c/increment")]
    public async Task Overloaded_instance_may_reject_new_work(string path)
    {
        using HttpClient http = Responding((429, "overloaded"));
        var caller = new ServiceCaller([http]);

        Assert.Equal(CallOutcome.Rejected, caller.Judge(await caller.PostAsync(0, path, new { }), path));
        Assert.Empty(caller.Unexpected);
    }

    [Theory]
    [InlineData("POST", "/v1/locks/l/renew", "overloaded")]
    [InlineData("POST", "/v1/queues/q/ack", "overloaded")]
    [InlineData("PUT", "/v1/once/o", "overloaded")]
    [InlineData("POST", "/v1/transactions", "too-many-waiters")]
    public async Task Any_other_429_is_reported(string method, string path, string code)
    {
        using HttpClient http = Responding((429, code));
        var caller = new ServiceCaller([http]);

        caller.Judge(await caller.SendOnceAsync(0, new ServiceCommand(new HttpMethod(method), path, Body: null)), path);

        Assert.Contains(code, Assert.Single(caller.Unexpected), StringComparison.Ordinal);
    }

    /// <summary>An overloaded instance has not looked up the key, so its rejection says nothing about an earlier attempt.</summary>
    [Fact]
    public async Task Overloaded_instance_does_not_settle_an_unknown_outcome()
    {
        using HttpClient http = Responding((504, "outcome-unknown"), (429, "overloaded"), (200, ""));

        SettledReply settled = await new ServiceCaller([http]).SettleAsync(0, "/v1/transactions", new { }, "key", CancellationToken.None);

        Assert.Equal(HttpStatusCode.OK, settled.Reply?.Status);
    }

    private static HttpClient Responding(params (int Status, string Code)[] responses) =>
        new(new ScriptedHandler(new(responses))) { BaseAddress = new Uri("http://localhost") };

    private sealed class ScriptedHandler(Queue<(int Status, string Code)> responses) : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            (int status, string code) = responses.Dequeue();
            return Task.FromResult(new HttpResponseMessage((HttpStatusCode)status) { Content = JsonContent.Create(new { code }) });
        }
    }
}
