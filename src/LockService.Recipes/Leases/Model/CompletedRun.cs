using LockService.Store;

namespace LockService.Recipes.Leases.Model;

/// <summary>
/// A run of a job that has completed: a lease with a minimum hold time that its holder has released normally. The other requests with a
/// minimum hold time only wait to take over an unfinished run, so they are rejected (<see cref="LeaseDocument.HasRunFor"/>).
/// </summary>
/// <param name="Owner">The display name of the holder that ran the job.</param>
/// <param name="Token">The fencing token of its lease.</param>
/// <param name="Number">Counts the completed runs, from 1, for as long as the lock's znode exists.</param>
internal sealed record CompletedRun(string Owner, long Token, long Number) : StoredRecord;
