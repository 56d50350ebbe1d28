using System.Text.Json;
using Microsoft.Extensions.Configuration;

namespace LockService.Client.Configured;

/// <summary>
/// The last known values in a file, for a start without the service. The file is replaced as a whole, so that there is never half of it, and is its owner's alone, since
/// configuration has secrets.
/// </summary>
/// <param name="file">Its path. It is JSON like any other configuration file.</param>
internal sealed class SavedKeys(string file)
{
    internal bool Exists => File.Exists(file);

    /// <summary>The values; null if none were saved.</summary>
    /// <exception cref="InvalidDataException">The file is damaged.</exception>
    internal Dictionary<string, string?>? Read()
    {
        if (!Exists)
        {
            return null;
        }

        using var read = (ConfigurationRoot)
            new ConfigurationBuilder().AddJsonFile(Path.GetFullPath(file), optional: false, reloadOnChange: false).Build();
        return read.AsEnumerable().Where(one => one.Value is not null).ToDictionary(StringComparer.OrdinalIgnoreCase);
    }

    /// <exception cref="IOException">It cannot be written; the old one stays.</exception>
    /// <exception cref="UnauthorizedAccessException">It may not be written; the old one stays.</exception>
    internal void Write(IDictionary<string, string?> values)
    {
        // Beside it, since only within a file system a file takes the place of another one at once. Several processes may do this at a time.
        string next = $"{file}.{Guid.NewGuid():n}";
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        }

        try
        {
            using (var stream = new FileStream(next, options))
            {
                using (var json = new Utf8JsonWriter(stream, new JsonWriterOptions { Indented = true }))
                {
                    json.WriteStartObject();
                    foreach ((string key, string? value) in values)
                    {
                        json.WriteString(key, value);
                    }

                    json.WriteEndObject();
                }

                stream.Flush(flushToDisk: true);
            }

            File.Move(next, file, overwrite: true);
        }
        catch
        {
            File.Delete(next);
            throw;
        }
    }
}
