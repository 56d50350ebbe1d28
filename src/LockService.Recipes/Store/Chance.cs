using System.Security.Cryptography;

namespace LockService.Recipes.Store;

/// <summary>The one source of all that is random in an instance: secrets and names, which nobody may guess, and the lengths of pauses.</summary>
internal static class Chance
{
    /// <summary>To ask the machine costs as much as a thousand of its bytes.</summary>
    private const int BytesAtOnce = 1024;

    [ThreadStatic]
    private static byte[]? s_bytes;

    [ThreadStatic]
    private static int s_left;

    /// <summary>Takes the place of the machine's source, for simulations that are to be repeated. The process must have one thread then.</summary>
    internal static Random? Repeatable { get; set; }

    /// <summary>So many random digits.</summary>
    internal static string Hex(int digits) =>
        Repeatable is { } random ? random.GetHexString(digits, lowercase: true) : Secret("0123456789abcdef", digits);

    /// <summary>What <see cref="Text"/> is made of.</summary>
    internal const string Characters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

    /// <summary>So many random letters, digits, dashes and underscores, of 6 bits each.</summary>
    internal static string Text(int characters) =>
        Repeatable is { } random ? random.GetString(Characters, characters) : Secret(Characters, characters);

    /// <summary>A number from 0 to below 1, not for secrets.</summary>
    internal static double Share() => (Repeatable ?? Random.Shared).NextDouble();

    /// <summary>A text of the machine's random bytes, each used once. There are 16 or 64 choices, so that all are equally likely.</summary>
    private static string Secret(string choices, int length) => string.Create(length, choices, static (text, choices) =>
        {
            byte[] bytes = s_bytes ??= new byte[BytesAtOnce];
            int left = s_left;
            foreach (ref char character in text)
            {
                if (left == 0)
                {
                    RandomNumberGenerator.Fill(bytes);
                    left = bytes.Length;
                }

                character = choices[bytes[--left] & (choices.Length - 1)];
            }

            s_left = left;
        });
}
