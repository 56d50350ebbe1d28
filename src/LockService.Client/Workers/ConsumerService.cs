using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace LockService.Client.Workers;

/// <summary>Consumes a queue while the host runs, and resolves the handler from a new scope for each message.</summary>
internal sealed class ConsumerService<TBody, THandler>(IServiceProvider services, string queue, ConsumerOptions? options)
    : BackgroundService
    where THandler : IQueueMessageHandler<TBody>
{
    private readonly QueueClient _queues = services.GetRequiredService<QueueClient>();

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        _queues.ConsumeAsync<TBody>(queue, HandleAsync, options, stoppingToken);

    private async Task HandleAsync(QueueMessage<TBody> message, CancellationToken cancellationToken)
    {
        AsyncServiceScope scope = services.CreateAsyncScope();
        await using (scope.ConfigureAwait(false))
        {
            THandler handler = scope.ServiceProvider.GetRequiredService<THandler>();
            await Callbacks.AwaitAsync(handler.HandleAsync(message, cancellationToken)).ConfigureAwait(false);
        }
    }
}
