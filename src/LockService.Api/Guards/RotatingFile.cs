namespace LockService.Api.Guards;

/// <summary>
/// Appends to a file. When that is full it becomes <c>file.1</c>, the one before it <c>file.2</c>, and so on. It is opened for each write, which has many lines: so
/// others may move or remove it at any time.
/// </summary>
internal sealed class RotatingFile(string path, long maxBytes) : Stream
{
    /// <summary>Full files that are kept.</summary>
    internal const int Kept = 9;

    public override bool CanRead => false;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    /// <summary>Makes the file if it is missing. Its group may read it, for whoever collects logs.</summary>
    internal static FileStream Open(string path)
    {
        var options = new FileStreamOptions
        {
            Mode = FileMode.Append,
            Access = FileAccess.Write,
            Share = FileShare.ReadWrite | FileShare.Delete,
            BufferSize = 0,
        };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead;
        }

        return new FileStream(path, options);
    }

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        if (buffer.IsEmpty)
        {
            return;
        }

        if (new FileInfo(path) is { Exists: true, Length: > 0 and var length } && length + buffer.Length > maxBytes)
        {
            Rotate();
        }

        using FileStream file = Open(path);
        file.Write(buffer);
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override void Flush() { }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    /// <summary>Only up to the first gap: attempts that fail at the last step must not push out one old file each.</summary>
    private void Rotate()
    {
        for (int i = Enumerable.Range(1, Kept).FirstOrDefault(number => !File.Exists($"{path}.{number}"), Kept); i > 0; i--)
        {
            File.Move(i == 1 ? path : $"{path}.{i - 1}", $"{path}.{i}", overwrite: true);
        }
    }
}
