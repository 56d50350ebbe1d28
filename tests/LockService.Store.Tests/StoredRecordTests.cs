using System.Reflection;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using LockService.Recipes;
using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Deadlocks;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Preview;
using LockService.Recipes.Preview.Configuration.Storage;
using LockService.Recipes.Preview.Groups;
using LockService.Recipes.Queues;
using LockService.Recipes.Queues.Storage;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.ZooKeeper;
using Xunit;

namespace LockService.Store.Tests;

/// <summary>Tests that an instance keeps the stored fields that a newer version has added (<see cref="StoredRecord"/>).</summary>
public sealed class StoredRecordTests
{
    private const string Added = "addedLater";

    /// <summary>The stored types that need not keep unknown fields.</summary>
    private static readonly string[] s_exempt =
    [
        // The results in idempotency records, which are written once.
        "CounterOutcome",
        "EnqueueResult",
        "StoredTransaction",
        "TakeOutcome",
        // The history of a configuration key is copied byte for byte.
        "StoredVersion",
        // Every write computes these from scratch.
        "SavedLeaseTime",
        // A group stores thousands of these. Add a field to MemberAssignment instead.
        "OwnedPartition",
    ];

    [Fact]
    public void Every_stored_type_writes_back_unknown_fields_at_every_depth()
    {
        JsonTypeInfo[] types = [.. DeclaredTypes().Where(info => !s_exempt.Contains((info.Type.GetElementType() ?? info.Type).Name))];
        Assert.Contains(types, type => type.Type == typeof(TailRecord));

        Assert.All(types, type =>
        {
            string stored = Sample(type)!.ToJsonString();

            string rewritten = JsonSerializer.Serialize(JsonSerializer.Deserialize(stored, type), type);

            Assert.True(Count(stored) == Count(rewritten), $"{type.Type.Name} read {stored} and wrote {rewritten}.");
        });
    }

    /// <summary>The serializer keeps the initializer of a missing field, so damaged data would read as a lock without holders.</summary>
    [Fact]
    public void Missing_field_of_a_stored_record_never_reads_as_its_initializer()
    {
        string[] silent =
        [
            .. from type in DeclaredTypes().SelectMany(WithNestedTypes).Distinct()
            from field in type.Properties
            where field is { Get: not null, IsRequired: false, IsGetNullable: false, PropertyType.IsValueType: false }
            where field.Get!(ReadWithout(type, field)) is not null
            select $"{type.Type.Name}.{field.Name}",
        ];

        Assert.Empty(silent);

        static object ReadWithout(JsonTypeInfo type, JsonPropertyInfo field)
        {
            JsonObject sample = Sample(type)!.AsObject();
            sample.Remove(field.Name);
            return sample.Deserialize(type)!;
        }

        static IEnumerable<JsonTypeInfo> WithNestedTypes(JsonTypeInfo type) =>
            type
                .Properties.Where(field => field is { IsExtensionData: false, Get: not null })
                .Select(field => field.PropertyType)
                .Append(type.ElementType)
                .OfType<Type>()
                .SelectMany(inner => WithNestedTypes(type.Options.GetTypeInfo(inner)))
                .Append(type);
    }

    [Fact]
    public void Empty_object_is_no_stored_record()
    {
        byte[] empty = "{}"u8.ToArray();

        Assert.Null(LeaseDocument.Parse(empty));
        Assert.Null(LeaseRecord.Parse(empty));
        Assert.Null(MemberRecord.Parse(empty));
        Assert.Null(StoredJson.Parse(empty, LeaseRecordJson.Default.StoredPageHolder));
        Assert.Null(StoredJson.Parse(empty, LeaseRecordJson.Default.StoredPageWaiter));
        Assert.Null(StoredJson.Parse(empty, StoredVersionJson.Default.StoredVersion));
        Assert.Empty(SavedLeaseTime.Parse(new NodeData("[{}]"u8.ToArray(), default)));
        Assert.Null(StoredJson.Parse("[{}]"u8.ToArray(), BlockedPeriodJson.Default.BlockedPeriodArray));
        Assert.Throws<UnreadableDataException>(() => PartitionAssignment.Parse(empty));
    }

    [Fact]
    public Task Lock_keeps_unknown_fields_through_a_renewal_and_another_grant() =>
        Scenario.RunAsync(async cluster =>
        {
            const string Lock = "/lockservice/locks/l";
            var shared = new AcquireOptions
            {
                Owner = "reader",
                Ttl = TimeSpan.FromMinutes(1),
                Mode = LockMode.Shared,
            };
            CoordinationInstance instance = cluster.Start();
            LeaseGrant grant = await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("l", shared, default));
            string lease = $"{Lock}/{Assert.Single((await cluster.Observer.GetChildrenAsync(Lock))!.Names)}";
            await AddFieldAsync(cluster, Lock);
            await AddFieldAsync(cluster, lease);

            Assert.NotNull(await instance.Locks.RenewAsync("l", grant.LeaseId, TimeSpan.FromMinutes(2), default));
            await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("l", shared, default));

            // The lock's znode has the field at the top and in the first holder.
            Assert.Equal(2, await CountAsync(cluster, Lock));
            Assert.Equal(1, await CountAsync(cluster, lease));
        });

    [Fact]
    public Task Queue_keeps_unknown_fields_through_an_enqueue_and_a_redelivery() =>
        Scenario.RunAsync(async cluster =>
        {
            var lease = TimeSpan.FromMinutes(1);
            await using (CoordinationInstance newer = cluster.StartWithoutSweeps())
            {
                await newer.Queues.EnqueueAsync("q", [new NewMessage("1"u8.ToArray())], null, default);
                Assert.Single(await newer.Queues.DequeueAsync("q", 1, TimeSpan.Zero, lease, default));
            }

            string backlog = await OnlyChildAsync(cluster, "/lockservice/backlogs");
            string delivery = await OnlyChildAsync(cluster, await OnlyChildAsync(cluster, $"{backlog}/deliveries"));
            await AddFieldAsync(cluster, $"{backlog}/tail");
            await AddFieldAsync(cluster, delivery);
            CoordinationInstance older = cluster.Start();

            Assert.Single(await older.Queues.DequeueAsync("q", 1, 5 * lease, lease, default));
            await older.Queues.EnqueueAsync("q", [new NewMessage("2"u8.ToArray())], null, default);

            // Each znode has the field at the top, and in the queue's settings or in the first past delivery.
            Assert.Equal(2, await CountAsync(cluster, $"{backlog}/tail"));
            Assert.Equal(2, await CountAsync(cluster, delivery));
        });

    [Fact]
    public void Two_reads_of_a_record_with_unknown_fields_are_equal()
    {
        PermitLimit first = Read(LeaseRecordJson.Default.PermitLimit);
        PermitLimit second = Read(LeaseRecordJson.Default.PermitLimit);

        Assert.NotNull(first.UnknownFields);
        Assert.Equal(first, second);
        Assert.Equal(first.GetHashCode(), second.GetHashCode());
        Assert.NotEqual(first, second with { Account = "another" });
    }

    [Fact]
    public void Delivery_keeps_unknown_fields_when_it_ends_and_restarts()
    {
        DeliveryRecord stored = Read(DeliveryRecordJson.Default.DeliveryRecord);

        DeliveryRecord ended = stored.Ended(new QueueSettings(), default, reason: null, delay: null, now: 0);

        Assert.Equal(Count(stored.ToBytes()), Count(ended.Restarted(TimeSpan.Zero, now: 0, wallMs: 0).ToBytes()));
    }

    [Fact]
    public void Assignment_keeps_unknown_fields_when_a_member_joins()
    {
        var stored = PartitionAssignment.Parse(
            """{"partitions":2,"members":[{"member":"a","lease":"l","weight":1,"held":[],"revoked":[],"addedLater":1}],"addedLater":1}"""u8
        );
        var newcomer = new MemberAssignment
        {
            Member = "b",
            Lease = "m",
            Weight = 1,
        };

        PartitionAssignment next = stored.Apply([(newcomer, [])], _ => true, token: 1);

        Assert.Equal(2, next.Members.Count);
        Assert.Equal(2, Count(next.ToBytes()));
    }

    /// <summary>The types that the serializer contexts of the recipes declare, so that a new stored type is covered too.</summary>
    internal static IEnumerable<JsonTypeInfo> DeclaredTypes() =>
        from layer in (Type[])[typeof(StoredRecord), typeof(CoordinationInstance), typeof(PreviewRegistration)]
        from context in layer.Assembly.GetTypes()
        where context.IsSubclassOf(typeof(JsonSerializerContext))
        let instance = (JsonSerializerContext)context.GetProperty("Default", BindingFlags.Public | BindingFlags.Static)!.GetValue(null)!
        from attribute in context.CustomAttributes
        where attribute.AttributeType == typeof(JsonSerializableAttribute)
        let type = (Type)attribute.ConstructorArguments[0].Value!
        select instance.GetTypeInfo(type)!;

    private static T Read<T>(JsonTypeInfo<T> type) => Sample(type).Deserialize(type)!;

    /// <summary>A value of the type as a newer version might store it, with an additional field in every object.</summary>
    private static JsonNode? Sample(JsonTypeInfo type)
    {
        switch (type.Kind)
        {
            case JsonTypeInfoKind.Object:
                JsonObject sample = [];
                foreach (JsonPropertyInfo property in type.Properties.Where(field => !field.IsExtensionData && field.Get is not null))
                {
                    sample[property.Name] = Sample(type.Options.GetTypeInfo(property.PropertyType));
                }

                if (!s_exempt.Contains(type.Type.Name))
                {
                    sample[Added] = new JsonArray(1, "two");
                }

                return sample;
            case JsonTypeInfoKind.Enumerable:
                return new JsonArray(Sample(type.Options.GetTypeInfo(type.ElementType!)));
            case JsonTypeInfoKind.Dictionary:
                return new JsonObject { ["key"] = Sample(type.Options.GetTypeInfo(type.ElementType!)) };
            default:
                return type.Type.IsValueType ? JsonSerializer.SerializeToNode(Activator.CreateInstance(type.Type), type) : "text";
        }
    }

    /// <summary>Adds a field to every JSON object in a znode, as a newer version might.</summary>
    private static async Task AddFieldAsync(VirtualCluster cluster, string path)
    {
        NodeData node = (await cluster.Observer.GetDataAsync(path))!;
        string json = Encoding.UTF8.GetString(node.Data.Span).Replace("{", $"{{\"{Added}\":1,", StringComparison.Ordinal);
        await cluster.Observer.SetDataAsync(path, Encoding.UTF8.GetBytes(json), node.Stat.Version);
    }

    private static async Task<string> OnlyChildAsync(VirtualCluster cluster, string path) =>
        $"{path}/{Assert.Single((await cluster.Observer.GetChildrenAsync(path))!.Names)}";

    private static async Task<int> CountAsync(VirtualCluster cluster, string path) =>
        Count((await cluster.Observer.GetDataAsync(path))!.Data.ToArray());

    private static int Count(byte[] json) => Count(Encoding.UTF8.GetString(json));

    private static int Count(string json) => json.AsSpan().Count(Added);
}
