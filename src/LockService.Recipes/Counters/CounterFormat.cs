using System.Globalization;
using System.Text;
using LockService.Store.Commit;
using LockService.Store.Documents;
using LockService.Store.Instances;

namespace LockService.Recipes.Counters;

/// <summary>
/// The document format of counters: <c>42</c>, as kazoo's <c>Counter</c> writes it, or <c>42 until 90000</c> for a counter that expires at
/// that time on the shared clock.
/// </summary>
/// <remarks>
/// No timer runs for a TTL. Reads, lists and decisions treat an expired counter like a deleted one. The first read or change of it stores
/// the expiry, and otherwise a sweep deletes its znode.
/// </remarks>
internal static class CounterFormat
{
    private static ReadOnlySpan<byte> Separator => " until "u8;

    internal static DocumentFormat<StoredCounter?, CounterOutcome> Create(SharedClock sharedClock) =>
        new("counters", Read, Write, CounterOutcomeJson.Default.CounterOutcome)
        {
            NeedsSharedClock = static counter => counter?.ExpiresAt is not null,
            IsVacant = counter => counter is null || counter.IsExpired(sharedClock.Now),
            IsObsolete = static (counter, now) => counter!.IsExpired(now),
            Policy = new ExpiryPolicy(sharedClock),
        };

    private static StoredCounter? Read(ReadOnlyMemory<byte> data)
    {
        ReadOnlySpan<byte> text = data.Span;
        int separator = text.IndexOf(Separator);
        if (separator < 0)
        {
            return TryParse(text, out long plain) ? new StoredCounter(plain, ExpiresAt: null) : null;
        }

        return TryParse(text[..separator], out long value) && TryParse(text[(separator + Separator.Length)..], out long expiresAt)
            ? new StoredCounter(value, expiresAt)
            : null;
    }

    private static bool TryParse(ReadOnlySpan<byte> text, out long number) =>
        long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out number);

    private static ReadOnlyMemory<byte> Write(StoredCounter? counter) =>
        counter!.ExpiresAt is { } expiresAt
            ? (byte[])[.. Digits(counter.Value), .. Separator, .. Digits(expiresAt)]
            : Digits(counter.Value);

    private static byte[] Digits(long number) => Encoding.ASCII.GetBytes(number.ToString(CultureInfo.InvariantCulture));

    /// <summary>Hides an expired counter from every change and every transaction.</summary>
    private sealed class ExpiryPolicy(SharedClock sharedClock) : ChildlessDocumentPolicy<StoredCounter?>(QuotaClass.Data)
    {
        public override StoredCounter? ApplyLocalState(StoredCounter? content) =>
            content?.IsExpired(sharedClock.Now) == true ? null : content;
    }
}
