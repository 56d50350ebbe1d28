using System.Net;
using LockService.Testing;
using Xunit;

namespace LockService.Client.Tests.Calls;

/// <summary>Which cancelled calls <c>LeaseService</c> and <c>QueueConsumer</c> withdraw. During an outage, a withdrawal delays disposal.</summary>
public sealed class WithdrawalTests
{
    [Theory]
    [InlineData("lock", false)]
    [InlineData("lock", true)]
    [InlineData("consumer", false)]
    [InlineData("consumer", true)]
    public async Task Cancelled_call_is_withdrawn_only_if_an_attempt_was_sent(string kind, bool isFirstAttemptSent)
    {
        using var stop = new CancellationTokenSource();
        using var service = new FakeService();
        int attempts = 0;
        bool wasWithdrawn = false;
        service.Next = async (request, _) =>
        {
            if (stop.IsCancellationRequested)
            {
                if (request.Method == HttpMethod.Post)
                {
                    wasWithdrawn = true;
                }

                return FakeService.Error(HttpStatusCode.Conflict, "held");
            }

            attempts++;
            if (attempts > 1)
            {
                await stop.CancelAsync();
            }
            else if (isFirstAttemptSent)
            {
                FakeService.Receive(request);
            }

            throw new HttpRequestException(HttpRequestError.ConnectionError);
        };

        await using (LockServiceClient client = service.NewClient())
        {
            Task call = kind switch
            {
                "lock" => client.Locks.AcquireAsync("report", new() { Wait = Timeout.InfiniteTimeSpan }, stop.Token),
                _ => client.Queues.ConsumeAsync("emails", (_, _) => Task.CompletedTask, cancellationToken: stop.Token),
            };
            await Eventually.CompletesAsync("the call ends", Task.WhenAny(call));
        }

        Assert.Equal((2, isFirstAttemptSent), (attempts, wasWithdrawn));
    }
}
