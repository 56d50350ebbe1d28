using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;

namespace LockService.Recipes.Engine;

/// <summary>
/// The nodes that come and go with the content of a document, in the writes that change it. They are its children, and no name is ever used twice. So a document that
/// has some is known by them: one that was removed and made again counts its versions from 0, but has other children.
/// </summary>
internal abstract class DependentNodes<T>
{
    /// <summary>The content as it is to be decided on: without what this instance knows to be over.</summary>
    internal abstract T Refresh(T content);

    /// <summary>Whether this instance is about to change the content anyway, so that changes which have to wait can travel with that.</summary>
    internal abstract bool IsAboutToChange(string path, T content);

    /// <summary>The content as it is to be written: one that is not null has a child.</summary>
    internal abstract T Seal(T content);

    /// <summary>The content after the write, which may tell its transaction; also that of a node that was read.</summary>
    internal abstract T Settle(T content, long zxid);

    /// <summary>
    /// Adds the nodes that come and those that go. At least one operation needs a child of the content before, unless there was none.
    /// </summary>
    internal abstract void AddTo(AtomicWrite unit, string path, T before, T after);

    /// <summary>The write has happened. May be called on any thread, and must neither block nor throw.</summary>
    internal abstract void Conclude(string path, T before, T after, CommitResult written);

    /// <summary>Adds what asks the instances that write a document again and again for a pause. Zero tells them that this one has had its turn.</summary>
    internal abstract void AddTurnNotice(AtomicWrite unit, string path, TimeSpan pause);

    /// <summary>One of these operations was refused: learns what the next attempt must know.</summary>
    internal abstract Task LearnAsync(string path, AtomicWrite unit, CommitResult refusal, T after, Deadline deadline);
}
