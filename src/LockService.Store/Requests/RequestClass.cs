namespace LockService.Store.Requests;

/// <summary>What a request does to leases, which decides the queues that it waits in. Each endpoint has one class.</summary>
public enum RequestClass
{
    /// <summary>Anything but a holder's request.</summary>
    NewWork,

    /// <summary>Renews or ends leases of any kind but messages. It may also store a value, such as the result of a <c>once</c>.</summary>
    Holder,

    /// <summary>Extends the leases of messages. They share one write, which is as urgent as a renewal although it can be large.</summary>
    Extension,

    /// <summary>An ack or nack. Consumers send these as fast as they dequeue, so renewals must not wait behind them.</summary>
    Ack,
}
