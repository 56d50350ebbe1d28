using System.Security.Cryptography;

namespace LockService.Store;

/// <summary>
/// The only source of randomness in the service: for secrets, unique names and jitter. Simulations replace it with a seeded one.
/// </summary>
internal static class RandomSource
{
    /// <summary>
    /// Random bytes are fetched in blocks, because one call to the operating system costs as much as generating a thousand bytes.
    /// </summary>
    private const int BytesAtOnce = 1024;

    [ThreadStatic]
    private static byte[]? s_bytes;

    [ThreadStatic]
    private static int s_left;

    /// <summary>
    /// A deterministic replacement for simulations; null in production. It is not thread-safe, so the simulation must use one thread.
    /// </summary>
    internal static Random? Seeded { get; set; }

    /// <summary>Returns cryptographically random hexadecimal digits.</summary>
    internal static string Hex(int digits) =>
        Seeded is { } random ? random.GetHexString(digits, lowercase: true) : Secret("0123456789abcdef", digits);

    /// <summary>The alphabet of <see cref="Text"/>.</summary>
    internal const string Characters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

    /// <summary>Returns cryptographically random base64url characters, with 6 bits each.</summary>
    internal static string Text(int characters) =>
        Seeded is { } random ? random.GetString(Characters, characters) : Secret(Characters, characters);

    /// <summary>Returns a number in [0, 1). Not suitable for secrets.</summary>
    internal static double NextDouble() => (Seeded ?? Random.Shared).NextDouble();

    /// <summary>
    /// Maps one random byte to each character. The alphabet's size must be a power of two, so that the result is unbiased.
    /// </summary>
    private static string Secret(string choices, int length) => string.Create(length, choices, static (text, choices) =>
        {
            s_bytes ??= new byte[BytesAtOnce];
            byte[] bytes = s_bytes;
            int left = s_left;
            foreach (ref char character in text)
            {
                if (left == 0)
                {
                    RandomNumberGenerator.Fill(bytes);
                    left = bytes.Length;
                }

                left--;
                character = choices[bytes[left] & (choices.Length - 1)];
            }

            s_left = left;
        });
}
