using LockService.EmbeddedStore.Storage;
using Xunit;

namespace LockService.EmbeddedStore.Tests.Storage;

public sealed class ReadAheadTests
{
    [Fact]
    public void Records_arrive_in_order_with_their_values()
    {
        List<(long Key, int Length)> expected = [.. Enumerable.Range(0, 3_000).Select(i => ((long)i, i))];
        List<(long Key, int Length)> visited = [];

        ReadAhead.Run(
            visit => expected.ForEach(record => visit(record.Key, new byte[record.Length])),
            (key, value) => visited.Add((key, value.Length))
        );

        Assert.Equal(expected, visited);
    }

    [Fact]
    public void Exception_of_the_source_is_rethrown() =>
        Assert.Throws<InvalidDataException>(() => ReadAhead.Run(_ => throw new InvalidDataException(), (_, _) => { }));

    [Fact]
    public void Exception_of_the_visitor_is_rethrown_after_the_source_has_stopped()
    {
        bool hasStopped = false;

        Assert.Throws<InvalidDataException>(() => ReadAhead.Run(EndlessSource, (_, _) => throw new InvalidDataException()));

        Assert.True(hasStopped);

        void EndlessSource(RecordVisitor visit)
        {
            try
            {
                while (true)
                {
                    visit(1, new byte[1_000]);
                }
            }
            finally
            {
                hasStopped = true;
            }
        }
    }
}
