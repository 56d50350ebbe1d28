using LockService.Recipes.Queues;
using LockService.Simulation.Clients;
using LockService.Simulation.Faults;
using LockService.Store.Documents;
using LockService.Testing;
using LockService.Testing.Histories;

namespace LockService.Simulation.Workloads;

/// <summary>
/// The handlers of <see cref="QueueWorkload"/> that hang while their leases are extended, and the operator who ends them with the queue's
/// maximum hold or a revocation. The <see cref="QueueChecker"/> reports a delivery before such a lease has ended, and this class reports
/// an extension with the wrong result.
/// </summary>
internal sealed class HungHandlers(Cluster cluster, string queue, QueueChecker checker, TimeSpan lease)
{
    private const int MaxExtensions = 40;

    /// <summary>The allowed error of a hold. Each instance's estimate of the shared clock may be off by 100 ms without being corrected.</summary>
    private static readonly TimeSpan s_error = TimeSpan.FromMilliseconds(300);

    private readonly CommandClient _commands = new(cluster, "hung");
    private readonly TimeSpan _maxHold = TimeSpan.FromMilliseconds(cluster.Random.Next(1_000, 5_000));
    private readonly List<string> _violations = [];
    private readonly List<(TimeSpan From, TimeSpan To, string Violation)> _late = [];

    /// <summary>When the limit was known to be set; null until then.</summary>
    private long? _limitedAt;

    private TimeSpan Error => s_error + (2 * cluster.Drift * _maxHold);

    /// <summary>Sets the limit after a random time, so that some deliveries begin without it, and some instances have cached its absence.</summary>
    internal async Task SetLimitAsync()
    {
        await _commands.PauseAsync(0, 3_000);
        await _commands.KnowAsync(
            (service, aborted) =>
                service.Queues.SetAsync(queue, settings => settings with { MaxHold = _maxHold }, StateCondition.None, null, aborted)
        );
        _limitedAt = checker.Now;
    }

    /// <summary>Extends a lease until it is lost.</summary>
    internal async Task HangAsync(LeasedMessage message, QueueChecker.Delivery delivery)
    {
        // The latest time at which the hold can have begun.
        long? heldSince = delivery.SentAt > _limitedAt ? delivery.ReceivedAt : null;
        for (int i = 0; i < MaxExtensions && checker.Now < delivery.HeldUntil; i++)
        {
            await _commands.PauseAsync(0, (int)lease.TotalMilliseconds / 2);
            long sentAt = checker.Now;
            Response<bool> response = await ExtendAsync(message);
            if (response.Status == Response<bool>.Ended)
            {
                TimeSpan held = TimeSpan.FromTicks(checker.Now - delivery.SentAt);
                if (checker.Now < delivery.HeldUntil && held < _maxHold - Error)
                {
                    _violations.Add($"lost after {held}, within its maximum hold of {_maxHold}: {delivery.Body}");
                }

                return;
            }

            if (response.Outcome != CallOutcome.Done)
            {
                continue;
            }

            checker.Extended(delivery, sentAt, lease * (1 - cluster.Drift));
            if (sentAt - heldSince > (_maxHold + Error).Ticks)
            {
                TimeSpan dequeuedAt = _commands.Now - TimeSpan.FromTicks(checker.Now - delivery.SentAt);
                _late.Add((dequeuedAt, _commands.Now, $"extended beyond its maximum hold of {_maxHold}: {delivery.Body}"));
            }

            heldSince ??= sentAt > _limitedAt ? checker.Now : null;
        }
    }

    /// <summary>Revokes a delivery, whose handler continues until its lease ends.</summary>
    internal async Task RevokeAsync(LeasedMessage message, QueueChecker.Delivery delivery)
    {
        Response<ListedMessage?> seen = await _commands.AskAsync(isKeyed: false, async (service, _, aborted) =>
            new Response<ListedMessage?>(
                Response<ListedMessage?>.Ok,
                await service.Queues.Messages.FindAsync(queue, message.MessageId, aborted)
            )
        );
        if (seen.Value is not { Version: string version } || checker.Now >= delivery.HeldUntil)
        {
            // The version could be that of another consumer's delivery.
            return;
        }

        Response<bool> revoked = await _commands.AskAsync(isKeyed: true, async (service, key, aborted) =>
        {
            try
            {
                return new Response<bool>(
                    Response<bool>.Ok,
                    await service.Queues.Messages.RevokeAsync(queue, message.MessageId, version, isForced: false, key, aborted)
                );
            }
            catch (QueueChangedException)
            {
                return new Response<bool>(Response<bool>.Ended);
            }
        });
        if (revoked.Value && await ExtendAsync(message) is { Outcome: CallOutcome.Done })
        {
            _violations.Add($"extended after its revocation: {delivery.Body}");
        }
    }

    /// <summary>The shared clock can stand still during a fault, so a hold may then last longer.</summary>
    internal IEnumerable<string> Violations(FaultTimes faults) =>
        _violations.Concat(_late.Where(late => !faults.Touch(late.From, late.To)).Select(late => late.Violation));

    private Task<Response<bool>> ExtendAsync(LeasedMessage message) =>
        _commands.AskAsync(isKeyed: false, async (service, _, aborted) =>
            new Response<bool>(
                (await service.Queues.ExtendAsync(queue, [message.LeaseId], null, aborted)).Lost is []
                    ? Response<bool>.Ok
                    : Response<bool>.Ended
            )
        );
}
