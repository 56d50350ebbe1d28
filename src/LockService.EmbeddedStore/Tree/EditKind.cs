namespace LockService.EmbeddedStore.Tree;

internal enum EditKind
{
    Created,
    Deleted,
    DataSet,
}
