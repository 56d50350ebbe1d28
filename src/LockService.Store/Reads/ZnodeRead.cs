using LockService.ZooKeeper;

namespace LockService.Store.Reads;

/// <summary>One operation of a batched read.</summary>
/// <param name="OfChildren">Whether to read the names of its children instead of its data and stat.</param>
/// <param name="ExpectedBytes">The size that the result can have; 0 if it is small.</param>
internal readonly record struct ZnodeRead(string Path, bool OfChildren = false, int ExpectedBytes = 0)
{
    internal void AddTo(ReadBatch batch)
    {
        if (OfChildren)
        {
            batch.GetChildren(Path);
        }
        else
        {
            batch.GetData(Path);
        }
    }
}
