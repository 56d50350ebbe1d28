using System.Runtime.ExceptionServices;
using LockService.Client.Calls;
using LockService.Client.Leasing;
using LockService.Contracts;
using LockService.Contracts.Preview.Groups;

namespace LockService.Client.Workers;

/// <summary>Runs one task per assigned partition, and releases a revoked partition only after its task has ended.</summary>
internal sealed class PartitionWorker(
    ServiceCaller calls,
    string path,
    Lease lease,
    int partitions,
    Func<AssignedPartition, CancellationToken, Task> work
)
{
    private readonly Dictionary<AssignedPartition, (Task Work, CancellationTokenSource Stop)> _running = [];
    private Exception? _failure;

    internal async Task RunAsync(CancellationToken cancellationToken)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, lease.Lost, lease.Disposed);
        try
        {
            AssignmentReply? last = null;
            IReadOnlyList<AssignedPartition> released = [];
            while (true)
            {
                AssignmentReply next = await SyncAsync(last, released, stop.Token).ConfigureAwait(false);
                foreach (AssignedPartition partition in next.Assigned.Where(partition => !_running.ContainsKey(partition)))
                {
                    var end = CancellationTokenSource.CreateLinkedTokenSource(stop.Token);
                    var running = Task.Run(() => WorkAsync(partition, stop, end.Token), CancellationToken.None);
                    _running.Add(partition, (running, end));
                }

                released = next.Revoked;
                await StopAsync([.. _running.Keys.Except(next.Assigned)]).ConfigureAwait(false);
                last = next;
            }
        }
        catch (Exception e)
            when (e is OperationCanceledException or ObjectDisposedException && (stop.IsCancellationRequested || lease.IsGivenUp))
        {
            // The caller cancelled, the lease ended or a task failed. The code below distinguishes these.
        }
        finally
        {
            await StopAsync([.. _running.Keys]).ConfigureAwait(false);
        }

        if (_failure is not null)
        {
            ExceptionDispatchInfo.Throw(_failure);
        }

        if (!cancellationToken.IsCancellationRequested)
        {
            throw new LeaseLostException(lease);
        }
    }

    /// <summary>Reports released partitions and long-polls for a new assignment, for at most half of the required sync interval.</summary>
    private async Task<AssignmentReply> SyncAsync(
        AssignmentReply? last,
        IReadOnlyList<AssignedPartition> released,
        CancellationToken cancellationToken
    )
    {
        TimeSpan wait = released.Count > 0 ? TimeSpan.Zero : TimeSpan.FromMilliseconds((last?.SyncAfterMs ?? 0) / 2);
        var request = new AssignmentRequest
        {
            LeaseId = lease.Id,
            Partitions = partitions,
            Released =
            [
                .. released.Select(partition => new ReleasedPartition
                {
                    Partition = partition.Partition,
                    FencingToken = partition.FencingToken,
                }),
            ],
            After = last?.Generation,
            WaitMs = (long)wait.TotalMilliseconds,
        };
        CallResult result = await calls.SendUntilCancelledAsync(Call.Post(path, request, wait), cancellationToken).ConfigureAwait(false);
        if (!result.SucceededUnless(ErrorCodes.LeaseLost))
        {
            lease.End();
            throw new LeaseLostException(lease);
        }

        return result.Read<AssignmentReply>();
    }

    private async Task WorkAsync(AssignedPartition partition, CancellationTokenSource all, CancellationToken end)
    {
        try
        {
            await Callbacks.AwaitAsync(work(partition, end)).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            // The task stopped as requested.
        }
        catch (Exception e)
        {
            _failure ??= e;
            await all.CancelAsync().ConfigureAwait(false);
        }
    }

    private async Task StopAsync(AssignedPartition[] ended)
    {
        await Task.WhenAll(ended.Select(partition => _running[partition].Stop.CancelAsync())).ConfigureAwait(false);
        foreach (AssignedPartition partition in ended)
        {
            (Task running, CancellationTokenSource stop) = _running[partition];
            await running.ConfigureAwait(false);
            stop.Dispose();
            _running.Remove(partition);
        }
    }
}
