using LockService.Testing;
using LockService.ZooKeeper.Protocol;
using LockService.ZooKeeper.Session;
using Xunit;

namespace LockService.ZooKeeper.Tests.Session;

/// <summary>The race between registering a request's cancellation callback and completing the request.</summary>
public sealed class PendingRequestTests
{
    private const int Rounds = 20_000;

    [Fact]
    public async Task Completion_racing_with_CancelWith_does_not_leak_the_token_registration()
    {
        using var lasting = new CancellationTokenSource();
        var queue = new RequestQueue(10, 10, TimeProvider.System);
        PendingRequest<CloseSessionMessage, Nothing>[] requests =
        [
            .. Enumerable.Range(0, Rounds).Select(_ => new PendingRequest<CloseSessionMessage, Nothing>(default, null)),
        ];
        int registering = -1;
        int answered = -1;
        var session = new Thread(() =>
        {
            var watches = new WatchTable();
            for (int round = 0; round < Rounds; round++)
            {
                while (Volatile.Read(ref registering) < round)
                {
                    Thread.SpinWait(1);
                }

                // Vary the delay, so that the completion hits different points of the registration.
                Thread.SpinWait(round % 40);
                var nothing = new JuteReader([]);
                requests[round].Complete(ErrorCode.Ok, ref nothing, watches);
                Volatile.Write(ref answered, round);
            }
        })
        {
            IsBackground = true,
        };
        session.Start();
        for (int round = 0; round < Rounds; round++)
        {
            Volatile.Write(ref registering, round);
            requests[round].CancelWith(queue, lasting.Token);
            Assert.True(
                SpinWait.SpinUntil(() => Volatile.Read(ref answered) == round, Eventually.DefaultDeadline),
                "the session thread completes the request"
            );
        }

        await lasting.CancelAsync();

        // Cancelling the token runs any callback that is still registered. No request was sent, so a leaked callback would have marked its
        // request as abandoned.
        Assert.Equal(0, requests.Count(request => request.IsAbandoned));
    }
}
