using Xunit;

namespace LockService.Testing;

/// <summary>
/// Represents the resource that a lock protects. It fails the test if two holders overlap or a fencing token does not increase.
/// </summary>
public sealed class ExclusionWitness
{
    private readonly Lock _gate = new();
    private bool _inside;
    private long _lastToken;

    /// <summary>The number of times a holder has entered.</summary>
    public int Entered { get; private set; }

    /// <summary>Records that a holder has entered the critical section. Call it after the grant.</summary>
    public void Enter(long fencingToken)
    {
        lock (_gate)
        {
            Assert.False(_inside, $"token {fencingToken} holds the lock together with token {_lastToken}");
            Assert.True(fencingToken > _lastToken, $"token {fencingToken} was granted after token {_lastToken}");
            (_inside, _lastToken) = (true, fencingToken);
            Entered++;
        }
    }

    /// <summary>Like <see cref="Enter"/>, for a holder that locked directly on ZooKeeper and therefore has no fencing token.</summary>
    public void EnterWithoutToken()
    {
        lock (_gate)
        {
            Assert.False(_inside, $"a holder without a token overlaps with token {_lastToken}");
            _inside = true;
            Entered++;
        }
    }

    /// <summary>Records that the holder has left the critical section. Call it before sending the release.</summary>
    public void Leave()
    {
        lock (_gate)
        {
            _inside = false;
        }
    }
}
