using System.Runtime.CompilerServices;
using LockService.Client.Calls;
using LockService.Client.Leasing;
using LockService.Contracts;
using LockService.Contracts.Preview.Transactions;

namespace LockService.Client;

/// <summary>
/// Transactions, which atomically apply operations on counters, queues, configuration and leases.
/// Preview: the API may change in a minor release.
/// </summary>
public class TransactionClient
{
    private readonly ClientContext? _context;

    /// <summary>Creates an instance without a service, for test doubles that override its methods.</summary>
    protected TransactionClient() { }

    internal TransactionClient(ClientContext context) => _context = context;

    /// <summary>
    /// Runs a transaction exactly once. If it releases a lease of this client or acknowledges the message of one of its handlers, that lease
    /// counts as ended, not lost.
    /// </summary>
    /// <remarks>If the call is cancelled or its outcome is unknown, the leases that it may have released count as lost.</remarks>
    /// <returns>Whether the conditions held, and the result of each operation.</returns>
    /// <exception cref="LockServiceException">
    /// An operation was rejected, so nothing was applied (<see cref="Problem.Index"/> identifies it), or the request failed.
    /// </exception>
    public virtual async Task<TransactionReply> RunAsync(TransactionRequest request, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(request);
        cancellationToken.ThrowIfCancellationRequested();
        LeaseService leases = Context().Leases;
        Call call = Call.Post("/v1/transactions", request) with
        {
            ServesLease = EndedIds(request.Then).Any() || EndedIds(request.Else).Any(),
        };
        List<HeldLease> releasedByThen = ReleasedBy(leases, request.Then);
        List<HeldLease> releasedByElse = ReleasedBy(leases, request.Else);
        List<HeldLease> pending = [.. releasedByThen, .. releasedByElse];
        foreach (HeldLease held in pending)
        {
            held.Lease.BeginPendingRelease();
        }

        try
        {
            CallResult result = await leases.Calls.SendAsync(call, cancellationToken).ConfigureAwait(false);
            TransactionReply reply = result.Read<TransactionReply>();
            List<HeldLease> released = reply.Succeeded ? releasedByThen : releasedByElse;
            foreach (HeldLease held in released)
            {
                held.Forget();
            }

            return reply;
        }
        catch (Exception e)
        {
            foreach (HeldLease held in pending)
            {
                held.Lease.PendingReleaseFailed(e);
            }

            throw;
        }
        finally
        {
            foreach (HeldLease held in pending)
            {
                held.Lease.EndPendingRelease();
            }
        }
    }

    /// <summary>Returns the ids of the leases that the operations end. Nulls are left for the service to validate.</summary>
    private static IEnumerable<string> EndedIds(IReadOnlyList<TransactionOperationRequest?>? operations) =>
        (operations ?? []).SelectMany(operation => (operation?.Ack?.LeaseIds ?? []).Append(operation?.Release?.LeaseId)).OfType<string>();

    /// <summary>Returns this client's leases that the operations end.</summary>
    private static List<HeldLease> ReleasedBy(LeaseService leases, IReadOnlyList<TransactionOperationRequest?>? operations) =>
        [.. EndedIds(operations).Select(leases.Find).OfType<HeldLease>()];

    private ClientContext Context([CallerMemberName] string member = "") => _context ?? throw TestDoubles.NotOverridden(this, member);
}
