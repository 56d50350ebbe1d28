using LockService.EmbeddedStore;

namespace LockService.Api.Settings;

/// <summary>
/// The default directory of the embedded store, and the advice for a store that is in the wrong place. The default depends only on the
/// user's home. If it depended on the working directory or on <c>XDG_DATA_HOME</c>, which some terminals set, a start from elsewhere would
/// serve a new store, and grant held locks again.
/// </summary>
internal static class StoreLocation
{
    /// <summary>A directory of this name in the working directory is a store that the operator expects the service to use.</summary>
    private const string LocalName = "lockservice-data";

    /// <summary>Null if the program is outside a checkout and its user has no home directory.</summary>
    internal static string? Default => InCheckout(AppContext.BaseDirectory) ?? OfUser();

    /// <summary>
    /// For a program inside a source checkout, <c>.data/embedded</c> at its root, so that <c>dotnet run</c>, an IDE and the built assembly
    /// share one git-ignored store. Otherwise null.
    /// </summary>
    internal static string? InCheckout(string programDirectory)
    {
        for (DirectoryInfo? directory = new(programDirectory); directory is not null; directory = directory.Parent)
        {
            if (File.Exists(Path.Combine(directory.FullName, "LockService.sln")))
            {
                return Path.Combine(directory.FullName, ".data", "embedded");
            }
        }

        return null;
    }

    /// <param name="directory">The configured directory; null for <see cref="Default"/>.</param>
    /// <param name="requiresVolume">Whether a new store must not be on the root file system.</param>
    /// <returns>Why the directory cannot be used; null if it can.</returns>
    internal static string? FindError(string? directory, bool requiresVolume)
    {
        if (directory is null && FindDefaultError() is { } error)
        {
            return error;
        }

        return requiresVolume ? FindVolumeError(Path.GetFullPath(directory ?? Default!)) : null;
    }

    /// <summary>Says how to keep a store that was created under a value with <see cref="StrayCharacters"/>. Empty if there is none.</summary>
    internal static string DescribeRescue(string value)
    {
        if (!EmbeddedServer.HasStore(value))
        {
            return "";
        }

        string intended = StrayCharacters.Remove(value);
        string advice =
            intended.Length == 0 || intended == value
                ? "Rename its directory to the corrected value."
                : DescribeMove(Path.GetFullPath(value), Path.GetFullPath(intended));
        return $" A store exists under the literal value. {advice}";
    }

    private static string? FindDefaultError()
    {
        if (InCheckout(AppContext.BaseDirectory) is not null)
        {
            return null;
        }

        string? usual = OfUser();
        if (FindStoreElsewhere(usual) is not { } other)
        {
            return usual is null ? "it must be set, because the default is below the user's home directory, and there is none." : null;
        }

        string keep =
            $"it is not set, and the store in {other} is not the default. To keep its data, set LockService__DataDirectory={other}";
        return usual is null ? keep : $"{keep} or move it to the default. {DescribeMove(other, usual)}";
    }

    /// <returns>An error if a new store in the directory would be lost with the container; otherwise null.</returns>
    private static string? FindVolumeError(string directory) =>
        !EmbeddedServer.HasStore(directory) && IsOnRootMount(directory)
            ? $"no volume is mounted at {directory}, so the store would be lost with the container, and held locks granted again. "
                + $"Mount one, as in `docker run -v lockservice:{directory}`, or set LockService__Store=memory for a test."
            : null;

    /// <summary>
    /// Whether a full path, which need not exist, is below no mount point but <c>/</c>. The type of the file system cannot tell: a
    /// container's root can be Btrfs or ZFS, and a volume can be an overlay.
    /// </summary>
    private static bool IsOnRootMount(string path)
    {
        var existing = new DirectoryInfo(Path.TrimEndingDirectorySeparator(path));
        while (!existing.Exists && existing.Parent is { } parent)
        {
            existing = parent;
        }

        string resolved = $"{ResolveLinks(existing.FullName)}/";
        return !Directory.GetLogicalDrives().Any(mount => mount != "/" && resolved.StartsWith($"{mount}/", StringComparison.Ordinal));
    }

    private static string? OfUser()
    {
        if (OperatingSystem.IsWindows())
        {
            return Below("LOCALAPPDATA", "lockservice");
        }

        return Below("HOME", OperatingSystem.IsMacOS() ? "Library/Application Support/lockservice" : ".local/share/lockservice");
    }

    /// <summary>Finds a store where the operator may expect the service to use it, although that is not the default.</summary>
    private static string? FindStoreElsewhere(string? usual)
    {
        if (Directory.Exists(LocalName))
        {
            return Path.GetFullPath(LocalName);
        }

        if (Below("XDG_DATA_HOME", "lockservice") is not { } named || !EmbeddedServer.HasStore(named))
        {
            return null;
        }

        return Directory.Exists(usual) && ResolveLinks(usual) == ResolveLinks(named) ? null : named;
    }

    /// <summary>Null unless the variable has an absolute path. Container engines give a user without a home <c>HOME=/</c>.</summary>
    private static string? Below(string variable, string relativePath) =>
        Environment.GetEnvironmentVariable(variable) is { } path and not "/" && Path.IsPathFullyQualified(path)
            ? Path.GetFullPath(relativePath, path)
            : null;

    /// <summary>Resolves the symbolic links in every segment of the full path of an existing directory.</summary>
    private static string ResolveLinks(string path)
    {
        var directory = new DirectoryInfo(path);
        if (directory.Parent is null)
        {
            return path;
        }

        string parent = ResolveLinks(directory.Parent.FullName);
        return directory.LinkTarget is { } target
            ? ResolveLinks(Path.TrimEndingDirectorySeparator(Path.GetFullPath(target, parent)))
            : Path.Join(parent, directory.Name);
    }

    private static string DescribeMove(string from, string to) =>
        EmbeddedServer.HasStore(to)
            ? $"{to} has another store. Decide which one your clients use, and move the other one away."
            : $"Stop any instance that uses the store, and move the files in '{StrayCharacters.Show(from)}' to '{to}'.";
}
