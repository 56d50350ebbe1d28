using System.Text.Json.Nodes;
using LockService.Contracts;

namespace LockService.Client.Driver;

/// <summary>The steps <c>consume</c>, <c>unblock</c> and <c>consumed</c>.</summary>
internal sealed class BackgroundConsumer
{
    private readonly TaskCompletionSource _unblocked = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task _consuming = Task.CompletedTask;

    /// <summary>Completes when the handler is running.</summary>
    internal Task StartAsync(LockServiceClient client, string queue, JsonObject step, Func<JsonObject, CancellationToken, Task> runStep)
    {
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _consuming = client.Queues.ConsumeAsync(queue, HandleAsync, StepOptions.Consumer(step));
        return Task.WhenAny(started.Task, _consuming).Unwrap();

        async Task HandleAsync(QueueMessage<JsonText> message, CancellationToken cancellationToken)
        {
            started.TrySetResult();
            foreach (JsonNode? inner in step["steps"]?.AsArray() ?? [])
            {
                await runStep(inner!.DeepClone().AsObject(), cancellationToken);
            }

            if ((bool?)step["hang"] == true)
            {
                await Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System, cancellationToken);
            }

            if ((bool?)step["block"] == true)
            {
                await _unblocked.Task;
            }
        }
    }

    internal void Unblock() => _unblocked.SetResult();

    internal async Task<JsonObject> WaitForEndAsync()
    {
        try
        {
            await _consuming;
            return [];
        }
        catch (InvalidOperationException e)
        {
            return new() { ["failure"] = e.Message };
        }
    }
}
