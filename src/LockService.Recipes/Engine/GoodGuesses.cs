namespace LockService.Recipes.Engine;

/// <summary>
/// Whether a document of which this instance knows nothing is taken for free, and need not be read before it is made. A wrong guess costs all that travels with it a
/// round trip, so there is none for a while after one.
/// </summary>
internal sealed class GoodGuesses(TimeProvider clock)
{
    private static readonly TimeSpan s_doubt = TimeSpan.FromMilliseconds(100);

    private long _wrongAt = long.MinValue;

    internal bool AreGood =>
        Volatile.Read(ref _wrongAt) is var wrongAt && (wrongAt == long.MinValue || clock.GetElapsedTime(wrongAt) > s_doubt);

    /// <summary>A write was refused.</summary>
    internal void Note(bool wasWrong)
    {
        if (wasWrong)
        {
            Volatile.Write(ref _wrongAt, clock.GetTimestamp());
        }
    }
}
