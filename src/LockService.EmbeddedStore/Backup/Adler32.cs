namespace LockService.EmbeddedStore.Backup;

/// <summary>Adler-32 (RFC 1950), the checksum in ZooKeeper's snapshots and logs. System.IO.Hashing 10 does not include it.</summary>
internal sealed class Adler32
{
    private const uint Modulus = 65_521;

    /// <summary>The most bytes that can be added before the sums could overflow 32 bits.</summary>
    private const int Chunk = 5552;

    private uint _sum = 1;
    private uint _sumOfSums;

    internal long Value => ((long)_sumOfSums << 16) | _sum;

    internal static long Of(ReadOnlySpan<byte> bytes)
    {
        var all = new Adler32();
        all.Add(bytes);
        return all.Value;
    }

    internal void Add(ReadOnlySpan<byte> bytes)
    {
        while (bytes.Length > 0)
        {
            ReadOnlySpan<byte> next = bytes[..Math.Min(Chunk, bytes.Length)];
            foreach (byte value in next)
            {
                _sum += value;
                _sumOfSums += _sum;
            }

            (_sum, _sumOfSums) = (_sum % Modulus, _sumOfSums % Modulus);
            bytes = bytes[next.Length..];
        }
    }
}
