using LockService.Benchmarks.Deployed;

namespace LockService.Benchmarks.Queues;

/// <summary>
/// Passes a fixed number of messages through one queue, and fails unless each is delivered exactly once. The queue is empty afterwards, so
/// no cleanup slows the next system's round.
/// </summary>
internal sealed class QueueRound(QueueSystem system, QueueWorkload workload, int messages)
{
    /// <summary>Ends a round in which a message was lost.</summary>
    private static readonly TimeSpan s_deadline = TimeSpan.FromMinutes(5);

    /// <summary>The timestamp of each message's delivery; 0 until then.</summary>
    private readonly long[] _deliveredAt = new long[messages];

    /// <summary>Lets the producers enqueue all messages without a pause.</summary>
    /// <returns>The time that they took.</returns>
    internal Task<TimeSpan> FillAsync() =>
        WithClientsAsync(async producers =>
        {
            int batches = 0;
            long start = TimeProvider.System.GetTimestamp();
            await Task.WhenAll(producers.Select(ProduceAsync));
            return TimeProvider.System.GetElapsedTime(start);

            async Task ProduceAsync(IQueueClient producer)
            {
                for (int first = TakeBatch(); first < messages; first = TakeBatch())
                {
                    await producer.EnqueueAsync([.. Enumerable.Range(first, Math.Min(workload.EnqueueSize, messages - first))]);
                }
            }

            int TakeBatch() => (Interlocked.Increment(ref batches) - 1) * workload.EnqueueSize;
        });

    /// <summary>Lets the consumers dequeue and acknowledge all messages.</summary>
    /// <returns>The time until the last ack.</returns>
    internal async Task<TimeSpan> DrainAsync()
    {
        await system.MaintainAsync(workload);
        return await WithClientsAsync(ConsumeAllAsync);
    }

    /// <summary>Enqueues at random times (a Poisson process), which are the same for every system, while the consumers wait.</summary>
    /// <returns>For each message, the milliseconds from when its enqueue was due to its delivery.</returns>
    internal Task<double[]> TrickleAsync(int perSecond) =>
        WithClientsAsync(consumers =>
            WithClientsAsync(async producers =>
            {
                double[] dueMs = DrawTimes(perSecond);
                long start = TimeProvider.System.GetTimestamp();
                Task consuming = ConsumeAllAsync(consumers);
                Task[] enqueues = await Task.Factory.StartNew(
                    () => StartEnqueues(producers, start, dueMs),
                    default,
                    TaskCreationOptions.LongRunning,
                    TaskScheduler.Default
                );
                await Task.WhenAll(enqueues);
                await consuming;
                return dueMs
                    .Select((due, i) => TimeProvider.System.GetElapsedTime(start, _deliveredAt[i]).TotalMilliseconds - due)
                    .ToArray();
            })
        );

    /// <returns>The last enqueue of each producer.</returns>
    private static Task[] StartEnqueues(IQueueClient[] producers, long start, double[] dueMs)
    {
        Task[] latest = [.. producers.Select(_ => Task.CompletedTask)];
        for (int number = 0; number < dueMs.Length; number++)
        {
            PreciseSleep.Until(start, dueMs[number]);
            int producer = number % producers.Length;
            latest[producer] = EnqueueAfterAsync(latest[producer], producers[producer], number);
        }

        return latest;

        static async Task EnqueueAfterAsync(Task previous, IQueueClient producer, int number)
        {
            await previous;
            await producer.EnqueueAsync([number]);
        }
    }

    private double[] DrawTimes(int perSecond)
    {
        // The consumers start to wait before the first message.
        double nextMs = 200;
        var random = new Random(1);
        double[] dueMs = new double[messages];
        for (int number = 0; number < messages; number++)
        {
            dueMs[number] = nextMs;
            nextMs -= Math.Log(1 - random.NextDouble()) * 1000 / perSecond;
        }

        return dueMs;
    }

    private async Task<TimeSpan> ConsumeAllAsync(IQueueClient[] consumers)
    {
        using var end = new CancellationTokenSource(s_deadline, TimeProvider.System);
        int acknowledged = 0;
        TimeSpan elapsed = TimeSpan.Zero;
        long start = TimeProvider.System.GetTimestamp();
        await Task.WhenAll(consumers.Select(ConsumeAsync));
        return acknowledged == messages
            ? elapsed
            : throw new TimeoutException($"{system.Name} delivered only {acknowledged} of {messages} messages within {s_deadline}.");

        async Task ConsumeAsync(IQueueClient consumer)
        {
            try
            {
                while (!end.IsCancellationRequested)
                {
                    int count = await ConsumeBatchAsync(consumer, end.Token);
                    if (count > 0 && Interlocked.Add(ref acknowledged, count) == messages)
                    {
                        elapsed = TimeProvider.System.GetElapsedTime(start);
                        return;
                    }
                }
            }
            catch (OperationCanceledException) when (end.IsCancellationRequested)
            {
                // Another consumer has acknowledged the last message, or has failed.
            }
            finally
            {
                await end.CancelAsync();
            }
        }
    }

    /// <returns>The number of acknowledged messages.</returns>
    private async Task<int> ConsumeBatchAsync(IQueueClient consumer, CancellationToken cancellationToken)
    {
        int[] numbers = await consumer.DequeueAsync(cancellationToken);
        long now = TimeProvider.System.GetTimestamp();
        foreach (int number in numbers)
        {
            if (number >= messages || Interlocked.Exchange(ref _deliveredAt[number], now) != 0)
            {
                throw new InvalidOperationException($"{system.Name} delivered message {number} of the queue '{workload.Key}' twice.");
            }
        }

        if (numbers.Length > 0)
        {
            await consumer.AckAsync();
        }

        return numbers.Length;
    }

    private async Task<T> WithClientsAsync<T>(Func<IQueueClient[], Task<T>> use)
    {
        IQueueClient[] clients = await Task.WhenAll(
            Enumerable.Range(0, workload.Clients).Select(client => system.ConnectAsync(workload, client))
        );
        try
        {
            return await use(clients);
        }
        finally
        {
            await Task.WhenAll(clients.Select(client => client.DisposeAsync().AsTask()));
        }
    }
}
