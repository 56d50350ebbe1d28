using System.Text;
using System.Text.Json.Nodes;
using System.Threading.Channels;
using LockService.Benchmarks.Servers;
using RabbitMQ.Client;
using RabbitMQ.Client.Events;

namespace LockService.Benchmarks.Queues;

/// <summary>
/// Quorum queues with a replica on each of three nodes. RabbitMQ confirms a message once a majority has synced it to disk. Each client has
/// its own channel, and all share a connection to the queues' leader, as the threads of one application do.
/// </summary>
internal sealed class RabbitMqQueues(RabbitMqCluster cluster, IConnection connection) : QueueSystem("RabbitMQ, three nodes")
{
    private static readonly Dictionary<string, object?> s_quorumQueue = new()
    {
        ["x-queue-type"] = "quorum",
        ["x-quorum-initial-group-size"] = RabbitMqCluster.Nodes,
    };

    internal string Description => cluster.Description;

    internal static async Task<RabbitMqQueues> StartAsync()
    {
        RabbitMqCluster cluster = await RabbitMqCluster.StartAsync();
        return new RabbitMqQueues(cluster, await cluster.ConnectAsync(node: 0));
    }

    internal override async Task CreateQueueAsync(QueueWorkload workload)
    {
        // The node that declares a queue becomes its leader.
        await using IChannel channel = await connection.CreateChannelAsync();
        await channel.QueueDeclareAsync(workload.Key, durable: true, exclusive: false, autoDelete: false, s_quorumQueue);

        // This fails if a node has not joined the cluster, in which case the queue would silently have fewer replicas.
        for (int node = 1; node < RabbitMqCluster.Nodes; node++)
        {
            await using IConnection follower = await cluster.ConnectAsync(node);
            await using IChannel check = await follower.CreateChannelAsync();
            await check.QueueDeclarePassiveAsync(workload.Key);
        }
    }

    internal override async Task<IQueueClient> ConnectAsync(QueueWorkload workload, int client)
    {
        var options = new CreateChannelOptions(publisherConfirmationsEnabled: true, publisherConfirmationTrackingEnabled: true);
        IChannel channel = await connection.CreateChannelAsync(options);
        await channel.BasicQosAsync(prefetchSize: 0, (ushort)workload.DequeueSize, global: false);
        return new Client(channel, workload.Key);
    }

    public override async ValueTask DisposeAsync()
    {
        await connection.DisposeAsync();
        cluster.Dispose();
    }

    private sealed class Client(IChannel channel, string queue) : IQueueClient
    {
        /// <summary>The prefetch count bounds its length.</summary>
        private readonly Channel<(ulong Tag, int Number)> _deliveries = Channel.CreateUnbounded<(ulong, int)>();
        private bool _isSubscribed;
        private ulong _lastTag;

        public Task EnqueueAsync(int[] numbers) => Task.WhenAll(numbers.Select(PublishAsync));

        public async Task<int[]> DequeueAsync(CancellationToken cancellationToken)
        {
            if (!_isSubscribed)
            {
                _isSubscribed = true;
                await SubscribeAsync();
            }

            await _deliveries.Reader.WaitToReadAsync(cancellationToken);
            List<int> numbers = [];
            while (_deliveries.Reader.TryRead(out (ulong Tag, int Number) delivery))
            {
                _lastTag = delivery.Tag;
                numbers.Add(delivery.Number);
            }

            return [.. numbers];
        }

        public async Task AckAsync() => await channel.BasicAckAsync(_lastTag, multiple: true);

        /// <summary>An ack has no response. Closing the channel gracefully waits until the server has received all of them.</summary>
        public async ValueTask DisposeAsync()
        {
            await channel.CloseAsync();
            await channel.DisposeAsync();
        }

        private async Task PublishAsync(int number)
        {
            byte[] body = Encoding.UTF8.GetBytes(MessageBody.Of(number));
            await channel.BasicPublishAsync(exchange: "", queue, mandatory: true, new BasicProperties { Persistent = true }, body);
        }

        private Task<string> SubscribeAsync()
        {
            var consumer = new AsyncEventingBasicConsumer(channel);
            consumer.ReceivedAsync += async (_, delivery) =>
                await _deliveries.Writer.WriteAsync((delivery.DeliveryTag, MessageBody.NumberOf(JsonNode.Parse(delivery.Body.Span))));
            return channel.BasicConsumeAsync(queue, autoAck: false, consumer);
        }
    }
}
