using LockService.Simulation.Machines;
using LockService.Simulation.Network;
using Xunit;

namespace LockService.Verification.Tests.Simulation;

public sealed class ConnectionTests
{
    [Fact]
    public async Task Frames_that_arrive_during_a_pause_are_delivered_in_order()
    {
        var scheduler = new Scheduler(new Random(1));
        var machine = new Machine(scheduler, new Random(1));
        List<byte> received = [];
        var connection = new Connection(scheduler, server: null!, machine, () => TimeSpan.Zero, frame => received.Add(frame![0]));
        byte[] sent = [1, 2, 3, 4, 5, 6, 7, 8];
        var finished = new TaskCompletionSource();

        machine.Pause();
        Array.ForEach(sent, content => connection.ToClient.Send([0, 0, 0, 1, content]));
        scheduler.After(TimeSpan.FromSeconds(1), machine.Resume);
        scheduler.After(TimeSpan.FromSeconds(2), finished.SetResult);
        await scheduler.RunAsync(() => finished.Task);

        Assert.Equal(sent, received);
    }
}
