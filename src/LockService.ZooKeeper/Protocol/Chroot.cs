namespace LockService.ZooKeeper.Protocol;

/// <summary>
/// Translates between the client's paths and the server's. The chroot is purely a client-side prefix; its znode is not created
/// automatically.
/// </summary>
internal readonly struct Chroot(string prefix)
{
    /// <summary>Converts a client path to a server path. "/" maps to the chroot znode.</summary>
    internal string Apply(string path)
    {
        if (prefix.Length == 0)
        {
            return path;
        }

        return path == "/" ? prefix : prefix + path;
    }

    /// <summary>
    /// Like <see cref="Apply"/>, but for a partial path: a search prefix, or a sequential znode's path before its number is appended. The
    /// two methods differ only for "/". With the chroot "/app", this method returns "/app/", the start of a child's path, whereas
    /// <see cref="Apply"/> returns "/app".
    /// </summary>
    internal string ApplyToPrefix(string path) => prefix + path;

    /// <summary>Converts a server path to a client path. A path outside the chroot is returned unchanged.</summary>
    internal string Strip(string serverPath)
    {
        if (prefix.Length == 0 || !serverPath.StartsWith(prefix, StringComparison.Ordinal))
        {
            return serverPath;
        }

        if (serverPath.Length == prefix.Length)
        {
            return "/";
        }

        return serverPath[prefix.Length] == '/' ? serverPath[prefix.Length..] : serverPath;
    }
}
