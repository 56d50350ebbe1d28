using System.Security.Cryptography;
using LockService.Api.Access;
using LockService.Api.Configuration;
using LockService.Api.Problems;
using LockService.Api.Requests;
using LockService.Contracts;
using LockService.Recipes;
using Microsoft.AspNetCore.Http.HttpResults;

namespace LockService.Api.Terraform;

/// <summary>Writes a state in a transaction that proves who has its lock.</summary>
internal sealed class StateWrite(string name, AnyBody body, Coordination coordination, HttpContext context)
{
    /// <summary>How long a write of a caller who has no lock holds it at most: longer than a transaction can take.</summary>
    private static readonly TimeSpan s_ttl = TimeSpan.FromSeconds(3);

    /// <summary>The same for a state that is written in pieces, on a line of 10 Mbit/s to ZooKeeper.</summary>
    private static readonly TimeSpan s_ttlInPieces = TimeSpan.FromSeconds(30);

    /// <summary>How much longer such a write waits for the lock: until another one of the kind is over, or what a failed one has left.</summary>
    private static readonly TimeSpan s_margin = TimeSpan.FromSeconds(1);

    /// <summary>
    /// For a caller who has taken the lock. Terraform writes every 20 seconds while it works; one version is left of that, so that the earlier ones stay in the
    /// history.
    /// </summary>
    internal async Task<Results<TaggedAnswer<ConfigReply>, StateLocked, LeaseLost>> UnderLockAsync(
        string id,
        CancellationToken cancellation
    )
    {
        FoundLease? found = await coordination.Locks.FindLeaseAsync(name, StateLock.IdMember, id, cancellation);
        ReadableProof.Require(context, found?.Principal, "locks", name);
        // Whom Terraform names as its user is what the caller says. Next to a principal it is a comment only.
        string user = found?.Holder.Owner ?? "";
        NewConfig state = context.Principal is { } principal
            ? new(body.Bytes, body.ContentType, principal, $"lock {id} of {user}")
            : new(body.Bytes, body.ContentType, user, $"lock {id}");
        return await RunAsync(
            found?.LeaseId ?? "",
            KeyOf(id),
            cancellation,
            new TransactionOperation.PutConfig(name, state with { ReplacesSameComment = true })
        );
    }

    /// <summary>For a caller who has not: the write takes the lock, and gives it back in its transaction. So nobody else has it then.</summary>
    internal async Task<Results<TaggedAnswer<ConfigReply>, StateLocked, LeaseLost>> WithoutLockAsync(CancellationToken cancellation)
    {
        string caller = CallerAddress.NameOf(context);
        TimeSpan ttl = body.Bytes.Length > Recipes.Configuration.MaxWholeBytes ? s_ttlInPieces : s_ttl;
        var options = new AcquireOptions
        {
            Ttl = ttl,
            Wait = ttl + s_margin,
            Owner = caller,
            Principal = context.Principal,
        };
        AcquireResult taken = await coordination.Locks.AcquireAsync(name, options, cancellation);
        if (taken is AcquireResult.Held held)
        {
            return new StateLocked(held.States[0]);
        }

        string leaseId = ((AcquireResult.Granted)taken).Grant.LeaseId;
        var state = new NewConfig(body.Bytes, body.ContentType, caller, Comment: null);
        try
        {
            Results<TaggedAnswer<ConfigReply>, StateLocked, LeaseLost> answer = await RunAsync(
                leaseId,
                body.Key,
                cancellation,
                new TransactionOperation.PutConfig(name, state),
                new TransactionOperation.Release(leaseId)
            );
            if (body.Key is { Replayed: true })
            {
                // An earlier request has written the state, and given back its own lock.
                await coordination.Locks.ReleaseAsync(name, leaseId, key: null);
            }

            return answer;
        }
        catch (CoordinationException e) when (e is not (StoreUnavailableException or EffectUnknownException))
        {
            await coordination.Locks.ReleaseAsync(name, leaseId, key: null);
            throw;
        }
    }

    private async Task<Results<TaggedAnswer<ConfigReply>, StateLocked, LeaseLost>> RunAsync(
        string leaseId,
        KeyedRequest? key,
        CancellationToken cancellation,
        params TransactionOperation[] operations
    ) =>
        await coordination.Transactions.RunAsync([new TransactionCondition.Lease(leaseId)], operations, [], key, cancellation)
            is TransactionAnswer.Done { Succeeded: true, Results: [{ Config: { } written }, ..] }
            ? new TaggedAnswer<ConfigReply>(written.ToReply(), written.Tag)
            : new LeaseLost();

    /// <summary>
    /// Terraform repeats requests that get no answer. Under one lock it writes each state once, so that a copy that comes late must not replace what was
    /// written since.
    /// </summary>
    private KeyedRequest? KeyOf(string id)
    {
        if (body.Key is not null)
        {
            return body.Key;
        }

        using var digest = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        digest.AppendData(body.Bytes);
        return IdempotencyKey.Read(context, digest, otherwise: $"{id} {Convert.ToHexString(digest.GetCurrentHash())}");
    }
}
