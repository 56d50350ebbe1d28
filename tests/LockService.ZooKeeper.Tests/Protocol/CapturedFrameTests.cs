using System.Text;
using LockService.ZooKeeper.Protocol;
using Xunit;

namespace LockService.ZooKeeper.Tests.Protocol;

/// <summary>
/// Checks the codec against frames exchanged with ZooKeeper 3.8.0, whose tree held the znode <c>/a</c> with data "x". The captured requests
/// were encoded by an independent implementation.
/// </summary>
public sealed class CapturedFrameTests
{
    private const string OpenAcl = "00000001 0000001f 00000005 776f726c64 00000006 616e796f6e65";
    private const string StatOfA =
        "0000000000000002 0000000000000002 000001a1fd7ecdbd 000001a1fd7ecdbd 00000000 00000000 00000000 0000000000000000 00000001 00000000 0000000000000002";

    private static readonly Chroot s_noChroot = new("");
    private static readonly Stat s_statOfA = new(2, 2, 0x1a1fd7ecdbd, 0x1a1fd7ecdbd, 0, 0, 0, 0, 1, 0, 2);

    [Fact]
    public void GetAcl_matches_the_captured_frames()
    {
        var message = new GetAclMessage("/a");

        TestVectorTests.AssertFrame<GetAclMessage, NodeAcl?>("0000000e 00000002 00000006 00000002 2f61", 2, message);
        NodeAcl? reply = Reply<GetAclMessage, NodeAcl?>(message, OpenAcl + StatOfA);
        Assert.Equal(Acl.Open, reply?.Entries);
        Assert.Equal(s_statOfA, reply?.Stat);
    }

    [Fact]
    public void SetAcl_matches_the_captured_frames()
    {
        var message = new SetAclMessage("/a", Acl.Open, 0);

        TestVectorTests.AssertFrame<SetAclMessage, Stat>($"0000002d 00000003 00000007 00000002 2f61 {OpenAcl} 00000000", 3, message);
        Assert.Equal(s_statOfA, Reply<SetAclMessage, Stat>(message, StatOfA));
    }

    [Fact]
    public void MultiRead_with_one_failed_read_matches_the_captured_frames()
    {
        var message = new MultiReadMessage(s_noChroot, [.. new ReadBatch().GetData("/a").GetChildren("/").GetData("/no").Parts]);

        TestVectorTests.AssertFrame<MultiReadMessage, ReadBatchResult>(
            "00000041 00000006 00000016 0000000400ffffffff 00000002 2f61 00 0000000800ffffffff 00000001 2f 00 0000000400ffffffff 00000003 2f6e6f 00 ffffffff01ffffffff",
            6,
            message
        );
        ReadBatchResult reply = Reply<MultiReadMessage, ReadBatchResult>(
            message,
            $"000000040000000000 00000001 78 {StatOfA} 000000080000000000 00000002 00000001 61 00000009 7a6f6f6b6565706572 ffffffff00ffffff9b ffffff9b ffffffff01ffffffff"
        );
        Assert.Equal("x"u8.ToArray(), reply.Data(0)?.Data.ToArray());
        Assert.Equal(s_statOfA, reply.Data(0)?.Stat);
        Assert.Equal(["a", "zookeeper"], reply.Children(1));
        Assert.Equal(ErrorCode.NoNode, reply.Error(2));
    }

    [Fact]
    public void Recursive_addWatch_matches_the_captured_frame() =>
        TestVectorTests.AssertFrame<AddWatchMessage, Nothing>(
            "00000012 00000007 0000006a 00000002 2f61 00000001",
            7,
            new AddWatchMessage("/a")
        );

    [Fact]
    public void RemoveWatches_matches_the_captured_frame() =>
        TestVectorTests.AssertFrame<RemoveWatchesMessage, Nothing>(
            "00000012 00000009 00000012 00000002 2f61 00000003",
            9,
            new RemoveWatchesMessage("/a")
        );

    [Fact]
    public void NoWatcher_error_is_decoded_as_success()
    {
        IMessage<Nothing> message = new RemoveWatchesMessage("/a");

        Assert.True(message.TryReadError(ErrorCode.NoWatcher, out _));
    }

    [Fact]
    public void Reconfig_request_matches_the_captured_frame() =>
        TestVectorTests.AssertFrame<ReconfigMessage, NodeData>(
            "00000035 0000000b 00000010 00000019 7365727665722e323d683a313a323a6f627365727665723b33 ffffffff ffffffff ffffffffffffffff",
            11,
            new ReconfigMessage("server.2=h:1:2:observer;3", null, -1)
        );

    [Fact]
    public void Reconfig_reply_decodes_to_the_new_configuration()
    {
        const string config =
            "server.1=127.0.0.1:26051:31003:participant;127.0.0.1:25024\n"
            + "server.2=127.0.0.1:22558:30942:participant;127.0.0.1:31067\n"
            + "server.3=127.0.0.1:20233:23088:participant;127.0.0.1:25902\n"
            + "version=10000000a";

        NodeData reply = Reply<ReconfigMessage, NodeData>(
            new ReconfigMessage(null, "ignored by the reply", -1),
            "000000c2"
                + "7365727665722e313d3132372e302e302e313a32363035313a33313030333a7061727469636970616e743b3132372e302e302e313a32353032340a"
                + "7365727665722e323d3132372e302e302e313a32323535383a33303934323a7061727469636970616e743b3132372e302e302e313a33313036370a"
                + "7365727665722e333d3132372e302e302e313a32303233333a32333038383a7061727469636970616e743b3132372e302e302e313a32353930320a"
                + "76657273696f6e3d313030303030303061"
                + "0000000000000000 000000010000000a 0000000000000000 000001a1fe04682a ffffffff 00000000 ffffffff 0000000000000000 000000c2 00000000 0000000000000000"
        );

        Assert.Equal(config, Encoding.UTF8.GetString(reply.Data.Span));
        Assert.Equal(new Stat(0, 0x10000000a, 0, 0x1a1fe04682a, -1, 0, -1, 0, 194, 0, 0), reply.Stat);
    }

    /// <summary>The expected frame differs from the capture only in its xid: this client uses the reserved xid -8.</summary>
    [Fact]
    public void SetWatches2_matches_the_captured_frame()
    {
        using var writer = new JuteWriter();

        SetWatchesFrame.WriteAll(writer, 2, [(WatchKind.Persistent, "/a"), (WatchKind.Recursive, "/b")]);

        Assert.Equal(
            TestVectorTests.Hex(
                "00000030 fffffff8 00000069 0000000000000002 00000000 00000000 00000000 00000001 00000002 2f61 00000001 00000002 2f62"
            ),
            writer.Written.ToArray()
        );
    }

    [Fact]
    public void Child_watch_listed_after_a_recursive_watch_gets_a_separate_frame()
    {
        using var writer = new JuteWriter();

        SetWatchesFrame.WriteAll(writer, 2, [(WatchKind.Recursive, "/a"), (WatchKind.Child, "/a")]);

        Assert.Equal(
            TestVectorTests.Hex(
                "0000002a fffffff8 00000069 0000000000000002 00000000 00000000 00000000 00000000 00000001 00000002 2f61"
                    + "0000002a fffffff8 00000069 0000000000000002 00000000 00000000 00000001 00000002 2f61 00000000 00000000"
            ),
            writer.Written.ToArray()
        );
    }

    private static TReply Reply<TMessage, TReply>(TMessage message, string hex)
        where TMessage : struct, IMessage<TReply>
    {
        var reader = new JuteReader(TestVectorTests.Hex(hex));
        TReply reply = message.ReadFrom(ref reader);
        Assert.Equal(0, reader.Remaining);
        return reply;
    }
}
