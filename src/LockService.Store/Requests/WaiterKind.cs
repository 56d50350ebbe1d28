namespace LockService.Store.Requests;

/// <summary>Register one for each <see cref="WaiterLimiter"/> that the metrics should report, under the given name.</summary>
internal sealed record WaiterKind(string Name, WaiterLimiter Limiter);
