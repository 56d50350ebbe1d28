using System.Reflection;
using System.Text;
using LockService.Recipes.Queues;
using LockService.Recipes.Queues.Cleanup;
using LockService.Recipes.Queues.Storage;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store.Documents;
using Xunit;
using static LockService.Recipes.Tests.Queues.TimedMessages;

namespace LockService.Recipes.Tests.Queues.Cleanup;

/// <summary>Tests that <see cref="QueueSweep"/> leaves no expired message in ZooKeeper, and no deleted queue in memory.</summary>
public sealed class QueueSweepTests
{
    private static readonly Assembly[] s_others = [typeof(QueueSweepTests).Assembly, typeof(VirtualCluster).Assembly];
    private static readonly TimeSpan s_lease = TimeSpan.FromSeconds(60);

    [Fact]
    public Task Deleted_queue_is_no_longer_referenced_in_memory() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = cluster.Start();
            await instance.Queues.EnqueueAsync("q", [new NewMessage("{}"u8.ToArray())], null, default);
            string incarnation = Encoding.ASCII.GetString((await cluster.Observer.GetDataAsync("/lockservice/queues/q"))!.Data.Span);
            await cluster.PassAsync(TimeSpan.FromMinutes(1.1));
            Assert.Contains(incarnation, StringsIn(instance));

            Assert.Equal(RemoveResult.Removed, await instance.Queues.RemoveAsync("q", StateCondition.None, null, default));
            await cluster.PassAsync(TimeSpan.FromMinutes(2.1));

            Assert.DoesNotContain(incarnation, StringsIn(instance));
        });

    [Fact]
    public Task Expired_message_is_deleted_without_any_dequeue() =>
        Scenario.RunAsync(async cluster =>
        {
            QueueRecipe queues = cluster.Start().Queues;
            await queues.EnqueueAsync(
                "q",
                [Message(1) with { TimeToLive = TimeSpan.FromMilliseconds(100) }, Message(2)],
                null,
                CancellationToken.None
            );

            // Allow two sweeps, because the TTL may not have expired at the first.
            await cluster.PassAsync(TimeSpan.FromMinutes(2));

            Assert.Equal(1, await new QueueNodes(cluster.Observer, "q").CountAsync(QueueFolder.Messages));
            Assert.Equal(
                2,
                TestMessages.Number(Assert.Single(await queues.DequeueAsync("q", 9, TimeSpan.Zero, s_lease, CancellationToken.None)))
            );
        });

    /// <summary>All strings that are reachable from an object.</summary>
    private static HashSet<string> StringsIn(object root)
    {
        var seen = new HashSet<object>(ReferenceEqualityComparer.Instance);
        var left = new Stack<object>([root]);
        while (left.TryPop(out object? next))
        {
            // Skip the test's own objects: through the virtual clock they lead to the server, which holds every path.
            if (
                next is Pointer or MemberInfo or Module or Assembly or Thread
                || s_others.Contains(next.GetType().Assembly)
                || !seen.Add(next)
                || next is string
            )
            {
                continue;
            }

            IEnumerable<object?> parts = next is Array array
                ? array.GetType().GetElementType()!.IsPrimitive
                    ? []
                    : array.Cast<object?>()
                : FieldsOf(next.GetType()).Select(field => field.GetValue(next));
            foreach (object part in parts.OfType<object>())
            {
                left.Push(part);
            }
        }

        return [.. seen.OfType<string>()];
    }

    private static IEnumerable<FieldInfo> FieldsOf(Type? type)
    {
        for (; type is { IsPrimitive: false }; type = type.BaseType)
        {
            foreach (
                FieldInfo field in type.GetFields(
                    BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly
                )
            )
            {
                yield return field;
            }
        }
    }
}
