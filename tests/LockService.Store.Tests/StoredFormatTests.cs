using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using LockService.Recipes.Counters;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Preview.Groups;
using LockService.Recipes.Preview.Once;
using LockService.Recipes.Preview.RateLimits;
using LockService.Recipes.Queues.Storage;
using LockService.Store.Pages;
using LockService.Store.Quotas;
using LockService.Store.Sessions;
using LockService.Testing;
using Xunit;

namespace LockService.Store.Tests;

/// <summary>Compares the stored formats with a snapshot, so that no change to them is an accident.</summary>
public sealed class StoredFormatTests
{
    private const string Snapshot = "tests/LockService.Store.Tests/StoredFormats.txt";

    [Fact]
    public async Task Stored_formats_match_the_committed_snapshot()
    {
        string[] json = [.. StoredRecordTests.DeclaredTypes().SelectMany(Describe).Distinct().Order(StringComparer.Ordinal)];
        string[] actual = ["# Text and znode names", .. TextSamples(), "", "# JSON fields and enum values", .. json];
        if (Environment.GetEnvironmentVariable("UPDATE_STORED_FORMATS") == "1")
        {
            await File.WriteAllTextAsync(Repository.File(Snapshot), string.Join('\n', actual) + "\n");
        }

        string[] committed = await File.ReadAllLinesAsync(Repository.File(Snapshot));
        string[] changes =
        [
            .. committed.Except(actual).Select(line => $"- {line}"),
            .. actual.Except(committed).Select(line => $"+ {line}"),
        ];
        Assert.True(
            changes.Length == 0,
            $"""
            A stored format has changed:
            {string.Join('\n', changes)}
            Check the change against "Changing a stored format" in src/LockService.Recipes/README.md.
            Then run this test with UPDATE_STORED_FORMATS=1 in the environment, and commit {Snapshot}.
            """
        );
    }

    /// <summary>One line for each field and each enum value of a type, and of the types that it contains.</summary>
    private static IEnumerable<string> Describe(JsonTypeInfo info)
    {
        Type type = info.Type;
        if ((Nullable.GetUnderlyingType(type) ?? info.ElementType) is { } inner)
        {
            return Describe(info.Options.GetTypeInfo(inner));
        }

        if (type.IsEnum)
        {
            // The number matters even if the name is stored, because the value 0 may be omitted.
            return Enum.GetValues(type)
                .Cast<Enum>()
                .Select(value => $"{type.Name}.{value} = {value:D}, stored as {JsonSerializer.Serialize(value, info)}");
        }

        return info
            .Properties.Where(field => field is { IsExtensionData: false, Get: not null })
            .SelectMany(field =>
                Describe(info.Options.GetTypeInfo(field.PropertyType))
                    .Append(
                        $"{NameOf(type)}.{field.Name}: {NameOf(field.PropertyType)}{(field.IsGetNullable ? "?" : "")}{(field.IsRequired ? ", required" : "")}"
                    )
            );
    }

    private static string NameOf(Type type)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        return type.IsGenericType ? $"{type.Name.Split('`')[0]}<{string.Join(", ", type.GenericTypeArguments.Select(NameOf))}>" : type.Name;
    }

    /// <summary>Examples of the formats that are not JSON. Unlike a JSON type, a new one must be added here by hand.</summary>
    private static string[] TextSamples()
    {
        var tree = new QueueTree("", "q", "0123456789abcdef");
        var message = new MessageName(1, 2_000, 3, MessageName.GroupOf("group")) { Nonce = 4, Kilobytes = 5 };
        var counters = CounterFormat.Create(sharedClock: null!);
        var bucket = new TokenBucket(2, 3, new RateLimitPolicy(4, 5, 6))
        {
            KeepUntil = 7,
            ShiftMs = 8,
            Reserved = new ReservedCosts(9, 10),
        };
        var window = new SlidingWindow(20, new RateLimitPolicy(11, 12, Burst: null), [new LogEntry(13, 14)]);
        return
        [
            $"root: {Text(StoreLayout.Mark)}",
            $"restored root: {Text(StoreLayout.AfterRestore(StoreLayout.Mark.ToArray(), keepsLeases: false))}",
            $"resource name: {ResourceName.ToNode("a/b c%=.é😀")}",
            .. LeaseKind.All.Select(kind => $"lease kind: {kind.Code} in {kind.Folder}"),
            $"lease ids: {LeaseId.Format("node", "name")} {LeaseId.Format("node", "a/b")}",
            $"page: {new PageName("list", 1).PathIn("")}",
            $"{counters.Name}: {Text(counters.Write(new StoredCounter(-1, null)))}",
            $"{counters.Name} with a TTL: {Text(counters.Write(new StoredCounter(1, 2)))}",
            $"{OnceValueFormat.Instance.Name}: {Text(OnceValueFormat.Instance.Write(new ComputedValue("{}"u8.ToArray(), 1, 2)))}",
            $"{RateLimitFormat.Instance.Name}: {Text(RateLimitFormat.Instance.Write(new StoredRateLimit(1, [bucket, window])))}",
            $"group: {Text(GroupListing.Mark)}",
            $"member: {MemberRecord.NodeOf("ann")}",
            $"queue: {tree.Pointer} {tree.Tail} {tree.Returns}",
            .. Enum.GetValues<QueueFolder>().Select(folder => $"queue folder: {tree.Folder(folder)}"),
            $"queue segment size: {SegmentName.Size}",
            $"message: {tree.Message(message)}",
            $"message data: {Text(new MessageContent("{}"u8.ToArray(), 0, "group", "00-trace").ToData())}",
            $"message lease id: {new DeliveryId("secret", tree.Incarnation, message).ToLeaseId()}",
            $"message group: {tree.Group(message)}",
            $"deduplication key: {Deduplication.PathOf(tree, "key")} {Text(Deduplication.DataOf("id", 1))}",
            $"idempotency totals: {new RecordTotals(1, 2, 3).ToText()}",
            $"usage sample: {Text(new UsageSample("/path", 1, IsData: true).ToBytes())}",
        ];

        static string Text(ReadOnlyMemory<byte> data) => Encoding.UTF8.GetString(data.Span).ReplaceLineEndings("\\n");
    }
}
