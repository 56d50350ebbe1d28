using System.Runtime.InteropServices;

namespace LockService.Api.Settings;

/// <summary>The operating system's limit on the open files of this process (<c>RLIMIT_NOFILE</c>). Every socket counts as a file.</summary>
internal static class OpenFileLimit
{
    private static int Resource => OperatingSystem.IsLinux() ? 7 : 8;

    /// <summary>Raises the soft limit to the hard limit, as far as the system allows.</summary>
    /// <remarks>
    /// The runtime does so too, except with musl. But on macOS it stops at 10,240, which is too few for the default MaxConnections.
    /// </remarks>
    /// <returns>The limit that is now in effect, or <see cref="int.MaxValue"/> if there is none.</returns>
    internal static int Raise()
    {
        if (OperatingSystem.IsWindows() || GetLimit(Resource, out Limit limit) != 0)
        {
            return int.MaxValue;
        }

        // macOS reports an infinite hard limit, but can reject a soft limit above the kernel's maximum.
        for (nuint wanted = Math.Min(limit.Hard, int.MaxValue); wanted > limit.Soft; wanted /= 2)
        {
            if (SetLimit(Resource, limit with { Soft = wanted }) == 0)
            {
                return (int)wanted;
            }
        }

        return (int)Math.Min(limit.Soft, int.MaxValue);
    }

    [DllImport("libc", EntryPoint = "getrlimit")]
    private static extern int GetLimit(int resource, out Limit limit);

    [DllImport("libc", EntryPoint = "setrlimit")]
    private static extern int SetLimit(int resource, in Limit limit);

    /// <summary>POSIX <c>struct rlimit</c>.</summary>
    private readonly record struct Limit(nuint Soft, nuint Hard);
}
