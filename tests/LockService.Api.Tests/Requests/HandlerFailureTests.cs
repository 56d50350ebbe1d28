using System.Runtime.ExceptionServices;
using LockService.Api.Limits;
using LockService.Api.Requests;
using LockService.Store;
using Xunit;

namespace LockService.Api.Tests.Requests;

/// <summary>A handler's exception becomes a problem without being thrown through the rest of the pipeline.</summary>
public sealed class HandlerFailureTests(ServiceFixture fixture)
{
    [Fact]
    public async Task Rejection_by_the_store_is_not_thrown_through_the_load_shedder_or_the_middleware()
    {
        string queue = $"{Guid.NewGuid():n}";
        await fixture.Caller.SendAsync(HttpMethod.Put, $"/v1/queues/{queue}", """{"maxLength":1}""");
        (await fixture.Caller.PostAsync($"/v1/queues/{queue}/enqueue", """{"body":1}""")).Expect(201);
        Exception? rejection = null;
        AppDomain.CurrentDomain.FirstChanceException += Remember;
        try
        {
            (await fixture.Caller.PostAsync($"/v1/queues/{queue}/enqueue", """{"body":2}""")).ExpectProblem(409, "queue-full");
        }
        finally
        {
            AppDomain.CurrentDomain.FirstChanceException -= Remember;
        }

        Assert.NotNull(rejection?.StackTrace);
        Assert.DoesNotContain(nameof(LoadSheddingFilter), rejection.StackTrace, StringComparison.Ordinal);
        Assert.DoesNotContain(nameof(CommonHttpRulesMiddleware), rejection.StackTrace, StringComparison.Ordinal);

        void Remember(object? sender, FirstChanceExceptionEventArgs thrown)
        {
            if (thrown.Exception is CoordinationException && thrown.Exception.Message.Contains(queue, StringComparison.Ordinal))
            {
                rejection = thrown.Exception;
            }
        }
    }
}
