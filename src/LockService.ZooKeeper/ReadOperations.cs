using System.Runtime.InteropServices;
using System.Text;
using LockService.ZooKeeper.Protocol;

namespace LockService.ZooKeeper;

/// <summary>Operations that read many znodes at once. They require ZooKeeper 3.6; older servers close the connection.</summary>
public static class ReadOperations
{
    /// <summary>The size above which a batch is split. It is the same as for the requests that restore watches.</summary>
    public const int MaxRequestBytes = 128 * 1024;

    /// <summary>The encoded size of one read without its path: the header, the path's length and the watch flag.</summary>
    private const int ReadBytes = 14;

    /// <summary>Performs a batch of reads in one round trip. An empty batch is allowed.</summary>
    /// <remarks>
    /// A server applies no write during one request, so the result is a snapshot if the reads (<see cref="SizeOfRead"/>) total at most
    /// <see cref="MaxRequestBytes"/>. A larger batch is sent as several pipelined requests, because a server with a low
    /// <c>jute.maxbuffer</c> would close the connection. Writes can happen between those requests.
    /// </remarks>
    /// <returns>One result per read. Individual reads may have failed.</returns>
    public static Task<ReadBatchResult> ReadAsync(
        this ZooKeeperClient client,
        ReadBatch batch,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentNullException.ThrowIfNull(batch);
        List<Task<ReadBatchResult>> requests = [];
        int first = 0;
        int bytes = 0;
        for (int i = 0; i < batch.Count; i++)
        {
            int size = client.SizeOfRead(batch.Parts[i].Path);
            if (bytes + size > MaxRequestBytes && i > first)
            {
                requests.Add(SendAsync(first, i));
                (first, bytes) = (i, 0);
            }

            bytes += size;
        }

        Task<ReadBatchResult> last = SendAsync(first, batch.Count);
        if (requests.Count == 0)
        {
            return last;
        }

        return ReadBatchResult.JoinAsync([.. requests, last]);

        Task<ReadBatchResult> SendAsync(int start, int end) =>
            client.Send<MultiReadMessage, ReadBatchResult>(
                new MultiReadMessage(client.Chroot, CollectionsMarshal.AsSpan(batch.Parts)[start..end].ToArray()),
                null,
                cancellationToken
            );
    }

    /// <summary>The number of bytes that one read of a path adds to the request of a <see cref="ReadBatch"/>.</summary>
    public static int SizeOfRead(this ZooKeeperClient client, string path)
    {
        ArgumentNullException.ThrowIfNull(client);
        return ReadBytes + Encoding.UTF8.GetByteCount(client.Options.Servers.Chroot) + Encoding.UTF8.GetByteCount(path);
    }
}
