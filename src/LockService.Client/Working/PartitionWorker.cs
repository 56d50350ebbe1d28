using System.Runtime.ExceptionServices;
using LockService.Client.Calls;
using LockService.Client.Leasing;
using LockService.Contracts;

namespace LockService.Client.Working;

/// <summary>Works on what a member of a group is assigned, and gives up what others are to have.</summary>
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

    internal async Task RunAsync(CancellationToken cancellation)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation, lease.Lost);
        try
        {
            AssignmentReply? last = null;
            IReadOnlyList<AssignedPartition> released = [];
            while (true)
            {
                AssignmentReply next = await AskAsync(last, released, stop.Token).ConfigureAwait(false);
                foreach (AssignedPartition one in next.Assigned.Where(one => !_running.ContainsKey(one)))
                {
                    var end = CancellationTokenSource.CreateLinkedTokenSource(stop.Token);
                    _running.Add(one, (Task.Run(() => WorkAsync(one, stop, end.Token), CancellationToken.None), end));
                }

                released = next.Revoked;
                await StopAsync([.. _running.Keys.Except(next.Assigned)]).ConfigureAwait(false);
                last = next;
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // This is how the work ends.
        }
        finally
        {
            await StopAsync([.. _running.Keys]).ConfigureAwait(false);
        }

        if (_failure is not null)
        {
            ExceptionDispatchInfo.Throw(_failure);
        }

        if (!cancellation.IsCancellationRequested)
        {
            throw new LeaseLostException();
        }
    }

    /// <summary>The answer is held back until something changes, but not for longer than the service wants to be asked again.</summary>
    private async Task<AssignmentReply> AskAsync(
        AssignmentReply? last,
        IReadOnlyList<AssignedPartition> released,
        CancellationToken cancellation
    )
    {
        TimeSpan wait = released.Count > 0 ? TimeSpan.Zero : TimeSpan.FromMilliseconds((last?.SyncAfterMs ?? 0) / 2);
        var request = new AssignmentRequest
        {
            LeaseId = lease.Id,
            Partitions = partitions,
            Released = [.. released.Select(one => new ReleasedPartition { Partition = one.Partition, FencingToken = one.FencingToken })],
            After = last?.Generation,
            WaitMs = (long)wait.TotalMilliseconds,
        };
        Answer answer = await calls.SendAsync(Call.Post(path, request, wait), cancellation).ConfigureAwait(false);
        if (!answer.IsUnless(ErrorCodes.LeaseLost))
        {
            lease.End();
            cancellation.ThrowIfCancellationRequested();
        }

        return answer.Read<AssignmentReply>();
    }

    private async Task WorkAsync(AssignedPartition one, CancellationTokenSource all, CancellationToken end)
    {
        try
        {
            await work(one, end).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            // It stopped as it was told.
        }
        catch (Exception e)
        {
            _failure ??= e;
            await all.CancelAsync().ConfigureAwait(false);
        }
    }

    private async Task StopAsync(AssignedPartition[] ended)
    {
        await Task.WhenAll(ended.Select(one => _running[one].Stop.CancelAsync())).ConfigureAwait(false);
        foreach (AssignedPartition one in ended)
        {
            (Task running, CancellationTokenSource stop) = _running[one];
            await running.ConfigureAwait(false);
            stop.Dispose();
            _running.Remove(one);
        }
    }
}
