using Microsoft.Win32.SafeHandles;

namespace LockService.Node.Storage;

/// <summary>
/// Makes what only its owner can read, whatever the process's mask is: there are secrets in it, such as the ids of leases. What exists stays as its owner made it.
/// Windows has no modes; there the rights of the directory above count.
/// </summary>
internal static class PrivateFiles
{
    private const UnixFileMode OwnersFile = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private const UnixFileMode OwnersDirectory = OwnersFile | UnixFileMode.UserExecute;

    /// <summary>Makes a directory unless it is there.</summary>
    internal static void CreateDirectory(string path)
    {
        if (OperatingSystem.IsWindows())
        {
            Directory.CreateDirectory(path);
        }
        else
        {
            Directory.CreateDirectory(path, OwnersDirectory);
        }
    }

    /// <summary>Makes a file.</summary>
    /// <param name="path">Where there is none.</param>
    /// <param name="size">What it is going to take on the disk, if that is known.</param>
    /// <exception cref="IOException">There is one, or the disk has no room.</exception>
    internal static FileStream Create(string path, long size = 0)
    {
        var options = new FileStreamOptions
        {
            Mode = FileMode.CreateNew,
            Access = FileAccess.Write,
            PreallocationSize = size,
        };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = OwnersFile;
        }

        return new FileStream(path, options);
    }

    /// <summary>Gives a file that is complete its name. Nobody finds half a file under that, and it is there after a crash.</summary>
    internal static void Finish(string unfinished, string path)
    {
        Flush(unfinished);
        File.Move(unfinished, path);
        Flush(path);

        static void Flush(string path)
        {
            using SafeFileHandle file = File.OpenHandle(path, access: FileAccess.ReadWrite);
            RandomAccess.FlushToDisk(file);
        }
    }

    /// <summary>Whether others than the owner can do anything in a directory.</summary>
    internal static bool IsOpenToOthers(string directory) =>
        !OperatingSystem.IsWindows() && (File.GetUnixFileMode(directory) & ~OwnersDirectory) != 0;
}
