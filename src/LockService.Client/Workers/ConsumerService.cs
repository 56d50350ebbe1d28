using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace LockService.Client.Workers;

/// <summary>Consumes a queue while the host runs, and resolves the handler from a new scope for each message.</summary>
internal sealed class ConsumerService<TBody, THandler>(IServiceProvider services, string queue, ConsumerOptions? options)
    : BackgroundService
    where THandler : IQueueMessageHandler<TBody>
{
    private readonly QueueClient _queues = services.GetRequiredService<QueueClient>();
    private readonly IHostApplicationLifetime? _lifetime = services.GetService<IHostApplicationLifetime>();

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        // The host stops its services in turn. With only stoppingToken, this consumer would start handlers while another one drains, and
        // their shutdown timeouts would add up.
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(stoppingToken, _lifetime?.ApplicationStopping ?? default);
        await _queues.ConsumeAsync<TBody>(queue, HandleAsync, options, stop.Token).ConfigureAwait(false);
    }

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
