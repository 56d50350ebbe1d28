using System.Runtime.InteropServices;
using System.Text;

namespace LockService.Cli.Output;

/// <summary>
/// Writes to standard output, unbuffered and in UTF-8. <see cref="Console"/> ignores a broken pipe, so a command would acknowledge a message
/// that no program has read. A <see cref="FileStream"/> keeps its own offset, so the next command of a script would overwrite the output.
/// </summary>
internal static unsafe partial class StandardOutput
{
    private const int Descriptor = 1;
    private const short PollWritable = 4;
    private const int WindowsHandleId = -11;

    private const int Interrupted = 4;
    private const int BrokenPipe = 32;
    private const int WindowsBrokenPipe = 109;
    private const int WindowsPipeClosing = 232;
    private static readonly int s_wouldBlock = OperatingSystem.IsMacOS() ? 35 : 11;

    /// <inheritdoc cref="Write(ReadOnlySpan{byte})"/>
    internal static void WriteLine(string line = "") => Write(line + Environment.NewLine);

    /// <inheritdoc cref="Write(ReadOnlySpan{byte})"/>
    internal static void Write(string text)
    {
        if (OperatingSystem.IsWindows() && !Console.IsOutputRedirected)
        {
            // A console has its own code page.
            Console.Write(text);
            return;
        }

        Write(Encoding.UTF8.GetBytes(text));
    }

    /// <exception cref="BrokenPipeException">The reader has closed the pipe.</exception>
    /// <exception cref="IOException">The write failed for another reason, such as a full disk.</exception>
    internal static void Write(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            fixed (byte* start = bytes)
            {
                int written;
                if (OperatingSystem.IsWindows())
                {
                    written = WriteOnWindows(start, bytes.Length);
                }
                else
                {
                    written = WriteOnPosix(start, bytes.Length);
                }

                bytes = bytes[written..];
            }
        }
    }

    private static int WriteOnPosix(byte* start, int length)
    {
        int written = (int)WriteDescriptor(Descriptor, start, length);
        if (written >= 0)
        {
            return written;
        }

        int error = Marshal.GetLastPInvokeError();
        if (error != Interrupted && error != s_wouldBlock)
        {
            throw Failure(error, error == BrokenPipe);
        }

        // Another process, such as Node.js or ssh, may have made the descriptor non-blocking.
        var entry = new PollEntry(Descriptor, PollWritable, Found: 0);
        _ = Poll(&entry, 1, Timeout.Infinite);
        return 0;
    }

    private static int WriteOnWindows(byte* start, int length)
    {
        if (WriteFile(GetStdHandle(WindowsHandleId), start, length, out int written, overlapped: 0))
        {
            return written;
        }

        int error = Marshal.GetLastPInvokeError();
        throw Failure(error, error is WindowsBrokenPipe or WindowsPipeClosing);
    }

    private static IOException Failure(int error, bool isBrokenPipe) =>
        isBrokenPipe
            ? new BrokenPipeException()
            : new IOException($"could not write to standard output: {Marshal.GetPInvokeErrorMessage(error)}");

    [LibraryImport("libc", EntryPoint = "write", SetLastError = true)]
    internal static partial nint WriteDescriptor(int descriptor, byte* data, nint length);

    [LibraryImport("libc", EntryPoint = "poll")]
    private static partial int Poll(PollEntry* entries, nuint count, int milliseconds);

    [LibraryImport("kernel32")]
    private static partial nint GetStdHandle(int id);

    [LibraryImport("kernel32", SetLastError = true)]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool WriteFile(nint file, byte* data, int length, out int written, nint overlapped);

    /// <summary><c>struct pollfd</c>.</summary>
    private readonly record struct PollEntry(int File, short Wanted, short Found);
}
