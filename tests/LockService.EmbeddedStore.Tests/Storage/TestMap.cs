using LockService.EmbeddedStore.Storage;

namespace LockService.EmbeddedStore.Tests.Storage;

/// <summary>Opens and loads a <see cref="DurableMap"/> in one step.</summary>
internal static class TestMap
{
    internal static DurableMap Open(string directory) => Open(directory, out _);

    /// <param name="directory">The data directory.</param>
    /// <param name="content">The keys and values, in the order in which they were loaded.</param>
    internal static DurableMap Open(string directory, out List<KeyValuePair<long, byte[]>> content)
    {
        List<KeyValuePair<long, byte[]>> loaded = [];
        DurableMap map = DurableMap.Open(new DataDirectory(directory));
        map.Load((key, value) => loaded.Add(new(key, value.ToArray())));
        content = loaded;
        return map;
    }

    internal static List<KeyValuePair<long, byte[]>> Read(string directory)
    {
        Open(directory, out List<KeyValuePair<long, byte[]>> content).Dispose();
        return content;
    }
}
