namespace LockService.Contracts;

/// <summary>A request that can wait on the server (long polling) until it can be fulfilled.</summary>
public interface IWaitingRequest
{
    /// <summary>The maximum time to wait, in milliseconds, from 0 to at most <see cref="LeaseLimits.MaxWaitMs"/>.</summary>
    long WaitMs { get; set; }
}
