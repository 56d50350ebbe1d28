namespace LockService.ZooKeeper;

/// <summary>The results of a <see cref="ReadBatch"/>, in the order of its reads. Each read succeeds or fails independently.</summary>
public sealed class ReadBatchResult
{
    private readonly IReadOnlyList<ReadPartResult> _parts;

    internal ReadBatchResult(IReadOnlyList<ReadPartResult> parts) => _parts = parts;

    /// <summary>The error of one read; <see cref="ErrorCode.Ok"/> if it succeeded.</summary>
    public ErrorCode Error(int index) => _parts[index].Error;

    /// <summary>Returns the result of the <see cref="ReadBatch.GetData"/> read at <paramref name="index"/>.</summary>
    /// <returns>The data and stat, or null if the znode does not exist.</returns>
    /// <exception cref="RequestRejectedException">This read failed, for example with <see cref="ErrorCode.NoAuth"/>.</exception>
    /// <exception cref="InvalidOperationException">The read at this index was a <see cref="ReadBatch.GetChildren"/>.</exception>
    public NodeData? Data(int index) => Succeeded(index, ofChildren: false).Data;

    /// <summary>Returns the result of the <see cref="ReadBatch.GetChildren"/> read at <paramref name="index"/>.</summary>
    /// <returns>The children's names in no particular order, or null if the znode does not exist.</returns>
    /// <exception cref="RequestRejectedException">This read failed, for example with <see cref="ErrorCode.NoAuth"/>.</exception>
    /// <exception cref="InvalidOperationException">The read at this index was a <see cref="ReadBatch.GetData"/>.</exception>
    public IReadOnlyList<string>? Children(int index) => Succeeded(index, ofChildren: true).Children;

    /// <summary>Concatenates the results of the requests into which a batch was split.</summary>
    internal static async Task<ReadBatchResult> JoinAsync(Task<ReadBatchResult>[] requests)
    {
        ReadBatchResult[] results = await Task.WhenAll(requests).ConfigureAwait(false);
        return new ReadBatchResult([.. results.SelectMany(result => result._parts)]);
    }

    private ReadPartResult Succeeded(int index, bool ofChildren)
    {
        ReadPartResult result = _parts[index];
        if (result.Part.OfChildren != ofChildren)
        {
            throw new InvalidOperationException($"Read {index} of the batch was of {(ofChildren ? "data" : "children")}.");
        }

        if (result.Error is not (ErrorCode.Ok or ErrorCode.NoNode))
        {
            throw new RequestRejectedException(result.Error, result.Part.Path);
        }

        return result;
    }
}
