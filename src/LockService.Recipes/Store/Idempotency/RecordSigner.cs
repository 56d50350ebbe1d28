using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using LockService.ZooKeeper;

namespace LockService.Recipes.Store.Idempotency;

/// <summary>
/// Signs the names of records for the principals whose requests they are about. Where a record is follows from what was asked for, which others may know or
/// guess. So whoever wants a record removed must show what only an instance of the service can have told its principal.
/// </summary>
/// <remarks>
/// <code>&lt;root&gt;/secret   persistent; data = 32 random digits, made once, by the first instance that needs them</code>
/// The secret never leaves the instances. It has no part in where records are: instances that knew different ones would carry out a repetition twice.
/// </remarks>
internal sealed class RecordSigner(StoreCalls store, CoordinationOptions options)
{
    /// <summary>72 bits in base64url: more than anybody can try out by asking.</summary>
    private const int SignatureCharacters = 12;

    private readonly string _path = $"{options.Root}/secret";
    private byte[]? _secret;

    /// <summary>Learns the secret. Without it requests are served all the same, and their records go when they are old.</summary>
    /// <param name="anew">Whether it may be another one by now.</param>
    /// <param name="cancellation">Gives up.</param>
    internal async ValueTask PrepareAsync(bool anew, CancellationToken cancellation)
    {
        try
        {
            _secret = (anew ? null : _secret) ?? await store.ReadAsync(ReadAsync, cancellation).ConfigureAwait(false);
        }
        catch (StoreUnavailableException)
        {
            // Somebody tries again soon.
        }
    }

    /// <summary>What the principal is told of its record; null if the secret is not known.</summary>
    internal string? Sign(string? principal, string record) =>
        _secret is { } secret ? record + SignatureOf(secret, principal, record) : null;

    /// <summary>The record of which the principal was told.</summary>
    /// <returns>Null if it was not.</returns>
    /// <exception cref="StoreUnavailableException">The secret is not known.</exception>
    internal string? Verify(string? principal, string signed)
    {
        byte[] secret = _secret ?? throw new StoreUnavailableException("ZooKeeper could not be asked in time whose records these are.");
        int length = Math.Max(0, signed.Length - SignatureCharacters);
        string expected = SignatureOf(secret, principal, signed[..length]);
        return CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(expected), Encoding.UTF8.GetBytes(signed[length..]))
            ? signed[..length]
            : null;
    }

    /// <summary>
    /// The beginning of a hash that begins with the secret. Whoever has not seen all of the hash cannot go on from it, so that this is as good as an HMAC, which takes
    /// three times as long: it is made for every change under a key.
    /// </summary>
    private static string SignatureOf(byte[] secret, string? principal, string record)
    {
        byte[] text = [.. secret, .. Encoding.UTF8.GetBytes($"{record}\0{principal}")];
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(text, hash);
        return Base64Url.EncodeToString(hash[..(SignatureCharacters * 6 / 8)]);
    }

    private async Task<byte[]> ReadAsync(ZooKeeperClient client, CancellationToken cancellation)
    {
        while (true)
        {
            if (await client.GetDataAsync(_path, cancellation).ConfigureAwait(false) is { Data.IsEmpty: false } node)
            {
                return node.Data.ToArray();
            }

            // If another instance was faster, this one reads what that one has made.
            await NodeTree.EnsureAsync(client, _path, Encoding.ASCII.GetBytes(Chance.Hex(32)), cancellation).ConfigureAwait(false);
        }
    }
}
