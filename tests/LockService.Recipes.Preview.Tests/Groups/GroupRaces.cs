namespace LockService.Recipes.Preview.Tests.Groups;

/// <summary>The path of the group <c>g</c>, and the timing of races between a near and a distant instance.</summary>
internal static class GroupRaces
{
    internal const string GroupPath = "/lockservice/groups/g";

    /// <summary>
    /// The one-way latency between the distant instance and ZooKeeper. A request's first read completes after 40 ms, and its second read
    /// reaches ZooKeeper after 60 ms. A change made after <see cref="s_betweenReads"/> therefore falls between the two reads.
    /// </summary>
    internal const int FarLatencyMs = 20;

    internal static readonly TimeSpan s_betweenReads = TimeSpan.FromMilliseconds(45);
    internal static readonly TimeSpan s_startup = TimeSpan.FromSeconds(2);
}
