namespace LockService.Simulation.Faults;

/// <summary>The faults that the simulation injects.</summary>
internal enum FaultKind
{
    /// <summary>A ZooKeeper connection breaks, and the requests in transit are lost.</summary>
    RequestLost,

    /// <summary>A ZooKeeper connection breaks. The requests in transit arrive, but their replies are lost.</summary>
    ResponseLost,

    /// <summary>Traffic from an instance to ZooKeeper is delayed, possibly until after the client has abandoned the connection.</summary>
    RequestsHeld,

    /// <summary>Traffic from ZooKeeper to an instance is delayed.</summary>
    ResponsesHeld,

    /// <summary>Traffic in both directions is delayed.</summary>
    Silence,

    /// <summary>An instance is paused, as by SIGSTOP or a long garbage collection.</summary>
    Freeze,

    /// <summary>An instance crashes and is restarted later.</summary>
    Kill,

    /// <summary>An instance shuts down gracefully and is restarted later.</summary>
    ShutDown,

    /// <summary>An instance's ZooKeeper session expires.</summary>
    Expiry,

    /// <summary>ZooKeeper crashes and is restarted later.</summary>
    ServerDies,

    /// <summary>ZooKeeper's disk is slow.</summary>
    SlowDisk,

    /// <summary>The network between the instances and ZooKeeper is slow.</summary>
    SlowNetwork,

    /// <summary>The follower, if there is one, lags far behind the leader.</summary>
    SlowFollower,

    /// <summary>Client connections break before, during or after the execution of a request.</summary>
    CallsLost,
}
