namespace LockService.Testing;

/// <summary>Command prefixes that start a program as a user's shell would: with a soft limit of 1,024 open files, and without privileges.</summary>
/// <remarks>
/// A child would otherwise inherit the limit that the .NET runtime has raised for the test process. Each prefix replaces itself with the
/// program, so the process id stays the same. The prefixes are empty on other systems than Linux.
/// </remarks>
public static class OrdinaryUser
{
    /// <summary>Sets the soft limit on open files.</summary>
    public static IReadOnlyList<string> Limits { get; } = OperatingSystem.IsLinux() ? ["prlimit", "--nofile=1024:"] : [];

    /// <summary>Drops all capabilities if the tests run as root.</summary>
    /// <remarks>
    /// The user id stays the same, because the program must own the test's files and reach a clone in root's home directory. Linux grants
    /// privileges by capability, so the program is still bound by file permissions and hard limits, and cannot signal another user's
    /// processes or bind a privileged port. Unlike a real user it owns the system's files; the deploy tier covers that difference.
    /// </remarks>
    public static IReadOnlyList<string> Unprivileged { get; } =
        OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess ? ["setpriv", "--bounding-set=-all", "--inh-caps=-all"] : [];

    /// <summary><see cref="Limits"/> and <see cref="Unprivileged"/>.</summary>
    public static IReadOnlyList<string> Prefix { get; } = [.. Limits, .. Unprivileged];

    /// <summary>Adds both prefixes around a wrapper command, which can thus set other limits, or use privileges to enter a namespace.</summary>
    /// <param name="environment">Variables as <c>NAME=value</c>, optionally followed by the wrapper command.</param>
    /// <returns>The words to put before the program in <see cref="ChildProcess.StartInfo"/>.</returns>
    public static string[] Around(IEnumerable<string> environment)
    {
        string[] words = [.. environment];
        int variables = words.TakeWhile(ChildProcess.IsVariable).Count();
        return [.. words[..variables], .. Limits, .. words[variables..], .. Unprivileged];
    }
}
