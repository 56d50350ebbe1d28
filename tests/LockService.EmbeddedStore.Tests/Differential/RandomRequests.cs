using LockService.ZooKeeper;
using LockService.ZooKeeper.Protocol;

namespace LockService.EmbeddedStore.Tests.Differential;

/// <summary>Generates valid and invalid requests on a small set of paths, so that they often conflict.</summary>
/// <param name="seed">The seed of the random sequence.</param>
/// <param name="clients">The number of clients that send the requests.</param>
/// <param name="isOld">Whether to generate only requests that ZooKeeper before 3.9.3 handles like later versions.</param>
internal sealed class RandomRequests(int seed, int clients, bool isOld)
{
    /// <summary>
    /// Limits the growth of the tree. While more sequential znodes than this are known, every generated delete targets one of them.
    /// </summary>
    private const int MaxSequential = 100;

    private static readonly string[] s_names = ["a", "b", "c"];

    private static readonly string?[] s_strangePaths =
    [
        null,
        "",
        "/",
        "//",
        "a",
        "/a/",
        "/a//b",
        "/a/.",
        "/a/..",
        "/.",
        "/./a",
        "/a/b/",
        "/a\0",
        "/a\u0001b",
        "/a\u007f",
        "/ä ö",
        "/a b",
        "/\ue000",
        "/\uffff",
        "/zookeeper",
        "/zookeeper/quota",
        "/zookeeper/config",
        "/zookeeper/a",
        "/a/b/c/d/e",
    ];

    /// <summary>Every valid ACL below gives the user <c>bob</c> all permissions, so that every znode can be deleted again.</summary>
    private static readonly Acl s_bob = new(Permissions.All, "digest", "bob:ikIaKsbtGweaHnb/jKn7OHqbunM=");

    private static readonly IReadOnlyList<Acl>[] s_lists =
    [
        [s_bob],
        [s_bob, new(Permissions.Read, "world", "anyone")],
        [s_bob, new(Permissions.Read | Permissions.Create, "world", "anyone"), s_bob],
        [new(Permissions.Admin | Permissions.Write, "world", "anyone"), s_bob],
        [new(Permissions.All, "ip", "127.0.0.1"), s_bob],
        [new(Permissions.All, "ip", "127.0.0.0/8"), s_bob],
        [new(Permissions.All, "ip", "10.0.0.0/8"), s_bob],
        [new(Permissions.All, "auth", ""), s_bob],
        [s_bob, new(Permissions.All, "auth", "ignored")],
        [s_bob, new(Permissions.None, "world", "anyone")],
        [s_bob, new((Permissions)255, "world", "anyone")],
        [],
        [s_bob, new(Permissions.All, "world", "somebody")],
        [s_bob, new(Permissions.All, "unknown", "x")],
        [s_bob, new(Permissions.All, "", "")],
        [s_bob, new(Permissions.All, "digest", "without-colon")],
        [s_bob, new(Permissions.All, "digest", "colon:")],
        [s_bob, new(Permissions.Read, "digest", ":colon")],
        [s_bob, new(Permissions.All, "digest", "two:colons:x")],
        [s_bob, new(Permissions.All, "ip", "127.0.0.1/33")],
        [s_bob, new(Permissions.All, "ip", "127.0.0.1/x")],
        [s_bob, new(Permissions.All, "ip", "127.0.0")],
        [s_bob, new(Permissions.Read, "ip", "127.0.0.1/0")],
        [s_bob, new(Permissions.All, "super", "x")],
        [s_bob, new(Permissions.All, "x509", "CN=a")],
        [s_bob, new(Permissions.All, "sasl", "a")],
    ];

    private readonly Random _random = new(seed);
    private readonly List<string> _sequential = [];
    private int _client;
    private int _left;

    /// <summary>The zxid of the latest response, as a server-independent number (see <see cref="ZxidNumbers"/>).</summary>
    internal long LastZxid { get; set; }

    /// <summary>Adds sequential znodes that the servers have created, so that later requests can refer to them.</summary>
    internal void AddSequential(IEnumerable<string> paths) => _sequential.AddRange(paths);

    internal Request Next()
    {
        if (_left-- == 0)
        {
            _left = _random.Next(_random.Next(2) == 0 ? 10 : 200);
            _client = _random.Next(clients);
        }

        Request request = Draw() with { Client = _client };
        while (isOld && !WorksOnOldServers(request))
        {
            request = Draw() with { Client = _client };
        }

        if (string.IsNullOrEmpty(request.Path) && !AllowsEmptyPath(request))
        {
            request = request with { Path = "/" };
        }

        // A few requests are corrupted below, by truncating the body or flipping a bit in it. The operations listed here are exempt: either
        // they have no body, or a corrupt body would get no response that could be compared.
        bool hasBody = request.Op is not (OpCode.Error or OpCode.Auth or OpCode.Sasl or OpCode.Ping or OpCode.CloseSession or OpCode.Check);
        return isOld || !hasBody
            ? request
            : _random.Next(300) switch
            {
                0 => request with { TruncatedBytes = _random.Next(1, 30) },
                1 when MayFlipBit(request) && request.Parts.All(MayFlipBit) => request with { FlippedBit = _random.Next(1, 10_000) },
                _ => request,
            };
    }

    /// <summary>
    /// Whether a random bit of the request may be flipped. Not in createTTL, where a corrupt flag would crash Apache ZooKeeper, and not in
    /// setWatches, where a corrupt zxid would mean something different to each server.
    /// </summary>
    private static bool MayFlipBit(Request request) => request.Op is not (OpCode.CreateTtl or OpCode.SetWatches or OpCode.SetWatches2);

    /// <summary>
    /// Whether both servers treat this request's null or empty path alike. <see cref="DifferentialTests"/> lists the differences.
    /// </summary>
    private static bool AllowsEmptyPath(Request request) =>
        request.Op switch
        {
            OpCode.GetData or OpCode.Exists or OpCode.GetChildren or OpCode.GetChildren2 or OpCode.GetAcl or OpCode.Sync => true,
            _ => request.Path is not null,
        };

    /// <summary>Whether ZooKeeper before 3.9.3 handles the request like later versions.</summary>
    /// <remarks>
    /// Older versions ignore a check outside a multi, keep only one kind of watch per path, sometimes still find a watch that has fired,
    /// and skip the ACL check for exists. In a multi they validate create flags differently and return no Stat, and a malformed multi
    /// consumes no zxid.
    /// </remarks>
    private static bool WorksOnOldServers(Request request) =>
        ReferenceEquals(request.Acl, Acl.Open)
        && request.Op switch
        {
            OpCode.Check or OpCode.AddWatch or OpCode.SetWatches2 or OpCode.CheckWatches or OpCode.RemoveWatches => false,
            OpCode.Multi => request.Parts.All(part =>
                part.Path is not null
                && (
                    part.Op is OpCode.Delete or OpCode.SetData or OpCode.Check
                    || (part.Op == OpCode.Create && part.Number is >= 0 and < 4 && WorksOnOldServers(part))
                )
            ),
            _ => true,
        };

    private Request Draw() =>
        _random.Next(1000) switch
        {
            < 200 => Creation(),
            < 330 => Deletion(),
            < 430 => SetData(),
            < 450 => new Request(OpCode.SetAcl)
            {
                Path = Path(),
                Acl = List(),
                Number = Version(),
            },
            < 520 => Read(OpCode.GetData),
            < 600 => Read(OpCode.Exists),
            < 650 => Read(OpCode.GetChildren),
            < 690 => Read(OpCode.GetChildren2),
            < 725 => new Request(OpCode.GetAcl) { Path = Path() },
            < 740 => new Request(OpCode.GetAcl) { Path = Pick(["/", "", " ", "/a", "/a/", Path()]) },
            < 750 => new Request(OpCode.Sync) { Path = Path() },
            < 760 => new Request(OpCode.Ping),
            < 860 => new Request(OpCode.Multi) { Parts = [.. Enumerable.Range(0, _random.Next(11)).Select(_ => Part())] },
            < 880 => new Request(OpCode.MultiRead)
            {
                Parts = [.. Enumerable.Range(0, _random.Next(6)).Select(_ => Read(Pick([OpCode.GetData, OpCode.GetChildren])))],
            },
            < 920 => new Request(OpCode.AddWatch) { Path = Path(), Number = _random.Next(30) == 0 ? 2 : _random.Next(2) },
            < 950 => new Request(OpCode.RemoveWatches) { Path = Path(), Number = _random.Next(30) == 0 ? 6 : _random.Next(1, 6) },
            < 965 => new Request(OpCode.CheckWatches) { Path = Path(), Number = _random.Next(30) == 0 ? 0 : _random.Next(1, 6) },
            < 985 => SetWatches(),
            < 990 => Authentication(),
            < 992 => new Request(OpCode.CloseSession),
            < 998 => new Request(OpCode.Error),
            _ => Pick([
                new Request((OpCode)_random.Next(108, 1000)),
                new Request(OpCode.Check) { Path = "/a" },
                new Request(OpCode.Sasl) { Data = [] },
            ]),
        };

    private Request Creation()
    {
        OpCode op = Pick([OpCode.Create, OpCode.Create, OpCode.Create2, OpCode.Create2, OpCode.CreateContainer, OpCode.CreateTtl]);
        // Sometimes choose create flags that do not match the operation, which both servers should reject or ignore. Two mismatches are
        // never generated, because Apache ZooKeeper mishandles them: it briefly treats a container with the ephemeral flag as ephemeral,
        // and it crashes on a createTTL request that lacks the TTL flag.
        int flags = op switch
        {
            OpCode.CreateContainer => Pick([4, 4, 4, 0, 2]),
            OpCode.CreateTtl => Pick([5, 5, 6]),
            _ => _random.Next(40) == 0 ? Pick([4, 5, 6, 7, -1, 99]) : _random.Next(4),
        };
        return new Request(op)
        {
            Path = _random.Next(10) == 0 ? Path() + "/" : Path(),
            Data = Data(),
            Acl = List(),
            Number = flags,
            TtlOrZxid =
                op != OpCode.CreateTtl ? 0
                : _random.Next(20) == 0 ? Pick([0, -1, 1L << 40, (1L << 40) - 1])
                : 100_000_000,
        };
    }

    private Request Deletion()
    {
        if (_sequential.Count > 0 && (_sequential.Count > MaxSequential || _random.Next(4) == 0))
        {
            int index = _random.Next(_sequential.Count);
            string path = _sequential[index];
            _sequential.RemoveAt(index);
            return new Request(OpCode.Delete) { Path = path };
        }

        return new Request(OpCode.Delete) { Path = Path(), Number = Version() };
    }

    private Request SetData() =>
        new(OpCode.SetData)
        {
            Path = Path(),
            Data = Data(),
            Number = Version(),
        };

    private Request Read(OpCode op) => new(op) { Path = Path(), Watch = _random.Next(3) == 0 };

    private Request Part() =>
        _random.Next(100) switch
        {
            < 45 => Creation(),
            < 70 => Deletion(),
            < 85 => SetData(),
            < 99 => new Request(OpCode.Check) { Path = Path(), Number = Version() },
            _ => Read(OpCode.GetData),
        };

    private Request SetWatches()
    {
        bool hasPersistent = _random.Next(2) == 0;
        return new Request(hasPersistent ? OpCode.SetWatches2 : OpCode.SetWatches)
        {
            TtlOrZxid = _random.NextInt64(LastZxid + 1),
            Watches =
            [
                .. Enumerable
                    .Range(0, hasPersistent ? 5 : 3)
                    .Select(_ => Enumerable.Range(0, _random.Next(4)).Select(_ => Path() ?? "").ToArray()),
            ],
        };
    }

    private Request Authentication() =>
        _random.Next(8) switch
        {
            0 => new Request(OpCode.Auth) { Path = Pick(["unknown", "world", "auth"]), Data = "x"u8.ToArray() },
            1 => new Request(OpCode.Auth) { Path = "ip", Data = "x"u8.ToArray() },
            2 => new Request(OpCode.Auth) { Path = "digest", Data = "alice:ä:b"u8.ToArray() },
            3 => new Request(OpCode.Auth) { Path = "digest", Data = "carol"u8.ToArray() },
            _ => new Request(OpCode.Auth) { Path = "digest", Data = "bob:pw"u8.ToArray() },
        };

    private string? Path()
    {
        int roll = _random.Next(100);
        if (roll < 2)
        {
            return Pick(s_strangePaths);
        }

        if (roll < 8 && _sequential.Count > 0)
        {
            return Pick(_sequential);
        }

        string path = "/" + Pick(s_names);
        for (int depth = _random.Next(3); depth > 0; depth--)
        {
            path += "/" + Pick(s_names);
        }

        return path;
    }

    private byte[]? Data() =>
        _random.Next(10) switch
        {
            0 => null,
            1 => [],
            2 when _random.Next(20) == 0 => new byte[10_000],
            _ => [(byte)_random.Next(256)],
        };

    private IReadOnlyList<Acl> List() => _random.Next(8) == 0 ? Pick(s_lists) : Acl.Open;

    private int Version() =>
        _random.Next(8) switch
        {
            0 => 0,
            1 => _random.Next(4),
            2 when _random.Next(10) == 0 => -2,
            _ => -1,
        };

    private T Pick<T>(IReadOnlyList<T> values) => values[_random.Next(values.Count)];
}
