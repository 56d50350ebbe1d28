namespace LockService.Testing;

/// <summary>Debian's jars of Apache Curator, of ZooKeeper's Java client and shell, and of their dependencies.</summary>
public static class CuratorJars
{
    private static readonly string[] s_names =
    [
        "curator-recipes",
        "curator-framework",
        "curator-client",
        "guava",
        "zookeeper",
        "zookeeper-jute",
        "commons-cli",
        "slf4j-api",
        "slf4j-nop",
        "netty-handler",
        "netty-transport",
        "netty-common",
        "netty-buffer",
    ];

    /// <summary>The path of the jar with Curator's recipes.</summary>
    public static string Recipes => PathOf(s_names[0]);

    /// <summary>The value for <c>java -cp</c>.</summary>
    public static string ClassPath => string.Join(':', s_names.Select(PathOf));

    private static string PathOf(string name) => $"/usr/share/java/{name}.jar";
}
