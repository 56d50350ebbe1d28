namespace LockService.Store.Sweeping;

/// <summary>Adds a feature's sweeps. An instance calls every registered delegate once, when it starts.</summary>
internal delegate void SweepSetup(SweepRunner sweeps);
