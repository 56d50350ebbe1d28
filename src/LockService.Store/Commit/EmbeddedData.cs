namespace LockService.Store.Commit;

/// <summary>Client data within a larger znode, which replaces <paramref name="PreviousBytes"/> bytes of earlier data.</summary>
internal readonly record struct EmbeddedData(QuotaCharge Charge, int Bytes, int PreviousBytes);
