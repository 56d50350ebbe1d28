namespace LockService.Recipes.Store.Instances;

/// <summary>The identity of this service instance, and the signal that it is shutting down. Thread-safe.</summary>
internal sealed class InstanceLifetime : IDisposable
{
    private readonly CancellationTokenSource _draining = new();

    public InstanceLifetime() => Draining = _draining.Token;

    /// <summary>A random id that is unique among the instances and new after every start.</summary>
    internal string Id { get; } = RandomSource.Hex(16);

    /// <summary>Cancelled when the instance begins to shut down. Every wait on behalf of a client must end then.</summary>
    internal CancellationToken Draining { get; }

    internal void Drain() => _draining.Cancel();

    public void Dispose() => _draining.Dispose();
}
