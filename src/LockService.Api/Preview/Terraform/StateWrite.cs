using System.Security.Cryptography;
using LockService.Api.Access;
using LockService.Api.Preview.Configuration;
using LockService.Api.Problems;
using LockService.Api.Requests;
using LockService.Api.Responses;
using LockService.Contracts.Preview.Configuration;
using LockService.Recipes.Leases;
using LockService.Recipes.Locks;
using LockService.Recipes.Preview.Configuration;
using LockService.Recipes.Preview.Configuration.Storage;
using LockService.Recipes.Preview.Transactions;
using LockService.Store;
using LockService.Store.Requests;
using Microsoft.AspNetCore.Http.HttpResults;

namespace LockService.Api.Preview.Terraform;

/// <summary>Writes a Terraform state in a transaction that is conditional on holding the state's lock.</summary>
internal sealed class StateWrite(string name, AnyBody body, LockRecipe locks, TransactionRecipe transactions, HttpContext context)
{
    /// <summary>
    /// The TTL of the temporary lock taken for a client that does not use locking. It exceeds the longest time that a transaction can take.
    /// </summary>
    private static readonly TimeSpan s_ttl = TimeSpan.FromSeconds(3);

    /// <summary>
    /// The TTL of the temporary lock for a large state that is written in pieces. It allows for a 10 Mbit/s link to ZooKeeper.
    /// </summary>
    private static readonly TimeSpan s_ttlInPieces = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Added to the TTL to get the wait timeout, so that a write can outlast the temporary lock of a concurrent or failed write.
    /// </summary>
    private static readonly TimeSpan s_margin = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Writes the state for a client that holds the lock. Terraform saves its state every 20 seconds during an apply. Writes under the same
    /// lock replace each other, so that they do not push earlier runs out of the history.
    /// </summary>
    internal async Task<Results<Tagged<Ok<ConfigReply>>, StateLocked, LeaseLost>> UnderLockAsync(
        string id,
        CancellationToken cancellationToken
    )
    {
        FoundLease? found = await locks.FindLeaseAsync(name, StateLock.IdMember, id, cancellationToken);
        LeaseOwnership.Require(context, found?.Principal, "locks", name);
        // The user name that Terraform sends is unverified. If there is an authenticated principal, record that as the author instead.
        string user = found?.Holder.Owner ?? "";
        NewConfig state = context.Principal is { } principal
            ? new(body.Bytes, body.ContentType, principal, $"lock {id} of {user}")
            : new(body.Bytes, body.ContentType, user, $"lock {id}");
        return await RunAsync(
            found?.LeaseId ?? "",
            KeyOf(id),
            cancellationToken,
            new TransactionOperation.PutConfig(name, state with { ReplacesSameComment = true })
        );
    }

    /// <summary>
    /// Writes the state for a client that does not use locking. The write takes a temporary lock and releases it in the same transaction,
    /// so it cannot overwrite a state that another client has locked.
    /// </summary>
    internal async Task<Results<Tagged<Ok<ConfigReply>>, StateLocked, LeaseLost>> WithoutLockAsync(CancellationToken cancellationToken)
    {
        string caller = CallerAddress.NameOf(context);
        TimeSpan ttl = body.Bytes.Length > ConfigurationRecipe.MaxWholeBytes ? s_ttlInPieces : s_ttl;
        var options = new AcquireOptions
        {
            Ttl = ttl,
            Wait = ttl + s_margin,
            Owner = caller,
            Principal = context.Principal,
        };
        AcquireResult taken = await locks.AcquireAsync(name, options, cancellationToken);
        if (taken is AcquireResult.Held held)
        {
            return new StateLocked(held.State);
        }

        string leaseId = ((AcquireResult.Granted)taken).Grant.LeaseId;
        var state = new NewConfig(body.Bytes, body.ContentType, caller, Comment: null);
        try
        {
            Results<Tagged<Ok<ConfigReply>>, StateLocked, LeaseLost> answer = await RunAsync(
                leaseId,
                body.Key,
                cancellationToken,
                new TransactionOperation.PutConfig(name, state),
                new TransactionOperation.Release(leaseId)
            );
            if (body.Key is { Replayed: true })
            {
                // An earlier attempt already wrote the state, so the transaction did not run and this attempt's lock is still held.
                await locks.ReleaseAsync(name, leaseId, key: null);
            }

            return answer;
        }
        catch (CoordinationException e) when (e is not (StoreUnavailableException or OutcomeUnknownException))
        {
            await locks.ReleaseAsync(name, leaseId, key: null);
            throw;
        }
    }

    private async Task<Results<Tagged<Ok<ConfigReply>>, StateLocked, LeaseLost>> RunAsync(
        string leaseId,
        KeyedRequest? key,
        CancellationToken cancellationToken,
        params TransactionOperation[] operations
    ) =>
        await transactions.RunAsync([new TransactionCondition.Lease(leaseId)], operations, [], key, cancellationToken)
            is TransactionAnswer.Done { Succeeded: true, Results: [{ Config: { } written }, ..] }
            ? TypedResults.Ok(written.ToReply()).WithETag(written.Tag)
            : new LeaseLost();

    /// <summary>
    /// Derives an idempotency key from the lock ID and the state's content. Terraform retries requests that get no response, and a delayed
    /// duplicate must not overwrite a newer state. Terraform never writes the same state twice under one lock.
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
