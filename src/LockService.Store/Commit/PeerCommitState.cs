namespace LockService.Store.Commit;

/// <summary>The commit progress of the other instances.</summary>
/// <param name="SequenceZnodesZxid">The zxid of the last creation or deletion of a sequence znode.</param>
/// <param name="CommitZxid">The zxid of the last commit by another instance.</param>
internal readonly record struct PeerCommitState(long SequenceZnodesZxid, long CommitZxid);
