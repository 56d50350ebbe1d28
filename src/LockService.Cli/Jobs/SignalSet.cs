using System.Runtime.InteropServices;

namespace LockService.Cli.Jobs;

/// <summary><c>sigset_t</c>, in its largest size. On Linux and on macOS, bit n - 1 stands for signal n.</summary>
[StructLayout(LayoutKind.Sequential, Size = 128)]
internal readonly record struct SignalSet(ulong Bits)
{
    internal static SignalSet All => new(ulong.MaxValue);

    internal static SignalSet Of(params IEnumerable<int> signals) => new(signals.Aggregate(0UL, (bits, signal) => bits | BitOf(signal)));

    internal bool Contains(int signal) => (Bits & BitOf(signal)) != 0;

    private static ulong BitOf(int signal) => 1UL << (signal - 1);
}
