namespace LockService.Store;

/// <summary>The base class of the failures that the API reports to clients as problem responses.</summary>
public abstract class CoordinationException : Exception
{
    private protected CoordinationException(string message, Exception? inner = null)
        : base(message, inner) { }
}
