using System.IO.Compression;
using System.Runtime.CompilerServices;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;
using LockService.ZooKeeper;

namespace LockService.Recipes;

/// <summary>
/// Bodies that are too large for one node. They are cut into pieces, which are written before the version that has them, and read one after the other, so that
/// a reader has one piece in memory.
/// </summary>
/// <remarks>
/// <code>
/// &lt;root&gt;/bodies/&lt;random&gt;       as for all bodies; data = a letter for each piece: b for Brotli, - for one that is as it was put
/// &lt;root&gt;/pieces/&lt;random&gt;       persistent; version 0 = no version of a key has taken the pieces yet
/// &lt;root&gt;/pieces/&lt;random&gt;/&lt;n&gt;   persistent; data = a piece, counted from 0
/// </code>
/// 1. Ask for room for all pieces, and then write each in a transaction of its own, so that changes of others go in between.
/// 2. The transaction that puts the version makes the node of the body. It also sets the node above the pieces, on condition that this has version 0.
/// 3. Pieces without a body are removed: at once if a version had taken them, and else when they have been seen for longer than writing takes. Whoever removes
/// them first sets the node above them. So no version can take them any more, however late its transaction comes.
/// <para>Lost connection, expired session and a killed instance leave pieces at worst, which 3 removes.</para>
/// </remarks>
internal sealed class BodyPieces
{
    /// <summary>The most bytes of a body that is in one node. A request to ZooKeeper may have 1 MiB.</summary>
    internal const int MaxWholeBytes = 512 * 1024;

    /// <summary>The most bytes of a piece: that of a message, since both are read in the same way, a few at a time (<see cref="SharedReads"/>).</summary>
    private const int PieceBytes = 256 * 1024;

    private const byte AsItWasPut = (byte)'-';
    private const byte Brotli = (byte)'b';

    /// <summary>Text becomes five times as small, at some 100 MB a second. More effort would save little.</summary>
    private const int Quality = 4;

    /// <summary>2^18 bytes: a whole piece.</summary>
    private const int Window = 18;

    /// <summary>Nodes that are looked at in one go.</summary>
    private const int Chunk = 100;

    /// <summary>Longer than the deadlines of all pieces of a body together.</summary>
    private static readonly TimeSpan s_longestWriting = TimeSpan.FromMinutes(10);

    private readonly RecipeServices _services;
    private readonly ConfigBodies _bodies;
    private readonly string _path;
    private readonly Reclaim _unused;

    /// <summary>Since when pieces have been seen that no version had taken. Replaced as a whole by each sweep.</summary>
    private IReadOnlyDictionary<string, long> _untaken = new Dictionary<string, long>();

    internal BodyPieces(RecipeServices services, ConfigBodies bodies)
    {
        (_services, _bodies, _path) = (services, bodies, $"{services.Options.Root}/pieces");
        _unused = services.Lanes.Budget.WhenShort(_path, SweepAsync);
    }

    /// <summary>Carries out a change that puts values, behind writing the pieces of those that are large.</summary>
    /// <param name="values">The values.</param>
    /// <param name="deadline">The deadline of a change without large ones.</param>
    /// <param name="change">The change. Writing does not count for the deadline that it is given.</param>
    /// <exception cref="QuotaExceededException">There is no room for all pieces. Nothing was written.</exception>
    /// <exception cref="StoreUnavailableException">They could not be written, or the change not be made. Nothing was done.</exception>
    internal async Task<T> RunAsync<T>(IEnumerable<NewConfig> values, Deadline deadline, Func<Deadline, Task<T>> change)
    {
        NewConfig[] large = [.. values.Where(value => value.Body.Length > MaxWholeBytes)];
        if (large.Length == 0)
        {
            return await change(deadline).ConfigureAwait(false);
        }

        try
        {
            foreach (NewConfig value in large)
            {
                value.Pieces = Cut(value.Body);
                await WriteAsync(value.Pieces).ConfigureAwait(false);
            }

            return await change(_services.Lanes.NewDeadline()).ConfigureAwait(false);
        }
        finally
        {
            foreach (NewPieces pieces in large.Select(value => value.Pieces).OfType<NewPieces>())
            {
                // Whatever has become of the change: what a version has stays.
                _services.Calls.Run(() => RemoveIfUnusedAsync(pieces.Name, CancellationToken.None));
            }

            _unused.Begin();
        }
    }

    /// <summary>Reads a body piece by piece. Each is there until the next one is asked for.</summary>
    /// <param name="version">A version whose body is in pieces.</param>
    /// <param name="forms">What the node of the body says.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <exception cref="StoreUnavailableException">A piece could not be read in time, or the version was removed meanwhile.</exception>
    internal async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAsync(
        StoredVersion version,
        ReadOnlyMemory<byte> forms,
        [EnumeratorCancellation] CancellationToken cancellation = default
    )
    {
        byte[] unpacked = new byte[PieceBytes];
        for (int i = 0; i < forms.Length; i++)
        {
            ReadOnlyMemory<byte> piece = await _bodies
                .ReadAsync($"{version.Body}/{i}", version.PiecesBytes!.Value / forms.Length, ReadAsync, cancellation)
                .ConfigureAwait(false)
                ?? throw new StoreUnavailableException("The version was removed while it was read.");
            int length = 0;
            if (forms.Span[i] == Brotli && !BrotliDecoder.TryDecompress(piece.Span, unpacked, out length))
            {
                throw new InvalidDataException($"Piece {i} of the body {version.Body} is damaged.");
            }

            yield return forms.Span[i] == Brotli ? unpacked.AsMemory(0, length) : piece;
        }
    }

    /// <summary>Removes the pieces that no version has.</summary>
    internal async Task SweepAsync(CancellationToken cancellation)
    {
        long now = _services.Clock.GetTimestamp();
        var untaken = new Dictionary<string, long>();
        foreach (string[] names in (await _services.Store.GetNamesAsync(_path, cancellation).ConfigureAwait(false)).Chunk(Chunk))
        {
            (Stat? Body, Stat? Pieces)[] states = await _services
                .Store.ReadAsync((client, token) => Task.WhenAll(names.Select(name => FindAsync(client, name, token))), cancellation)
                .ConfigureAwait(false);
            foreach ((string name, (Stat? body, Stat? pieces)) in names.Zip(states))
            {
                long since = _untaken.GetValueOrDefault(name, now);
                if (body is null && pieces is { Version: 0 } && _services.Clock.GetElapsedTime(since, now) < s_longestWriting)
                {
                    untaken[name] = since;
                }
                else if (body is null)
                {
                    await RemoveIfUnusedAsync(name, cancellation).ConfigureAwait(false);
                }
            }
        }

        _untaken = untaken;
    }

    private async Task<(Stat? Body, Stat? Pieces)> FindAsync(ZooKeeperClient client, string name, CancellationToken cancellation)
    {
        Task<Stat?> body = client.ExistsAsync(_bodies.PathOf(name), cancellation);
        Task<Stat?> pieces = client.ExistsAsync($"{_path}/{name}", cancellation);
        await Task.WhenAll(body, pieces).ConfigureAwait(false);
        return (await body.ConfigureAwait(false), await pieces.ConfigureAwait(false));
    }

    private NewPieces Cut(ReadOnlyMemory<byte> body)
    {
        byte[] packed = new byte[PieceBytes];
        var pieces = new ReadOnlyMemory<byte>[(body.Length + PieceBytes - 1) / PieceBytes];
        byte[] forms = new byte[pieces.Length];
        for (int i = 0; i < pieces.Length; i++)
        {
            ReadOnlyMemory<byte> piece = body[(i * PieceBytes)..Math.Min((i + 1) * PieceBytes, body.Length)];
            // It must become smaller by a quarter: less is not worth the time of all who read it.
            bool isSmaller = BrotliEncoder.TryCompress(piece.Span, packed.AsSpan(0, piece.Length / 4 * 3), out int length, Quality, Window);
            (pieces[i], forms[i]) = isSmaller ? (packed.AsSpan(0, length).ToArray(), Brotli) : (piece, AsItWasPut);
        }

        return new NewPieces($"{_path}/{ConfigBodies.NewName()}", pieces, forms);
    }

    private async Task WriteAsync(NewPieces pieces)
    {
        var all = new AtomicWrite(pieces.Directory).Create(pieces.Directory, default, CreateMode.Persistent);
        for (int i = 0; i < pieces.Data.Length; i++)
        {
            all.Create($"{pieces.Directory}/{i}", pieces.Data[i], CreateMode.Persistent);
        }

        string? account = StoreAccount.Current;
        await _services.Shares.RequireRoomAsync(account, isNew: true).ConfigureAwait(false);
        long admitted = await _services.Lanes.Budget.AdmitAsync(all, CancellationToken.None).ConfigureAwait(false);
        try
        {
            await _services
                .Store.ReadAsync((client, token) => NodeTree.EnsureAsync(client, _path, default, token), CancellationToken.None)
                .ConfigureAwait(false);
            foreach (UnitOperation.Create node in all.Operations.Cast<UnitOperation.Create>())
            {
                AtomicWrite one = new AtomicWrite(pieces.Directory) { IfAdding = UnitNeed.Admitted }.Create(
                    node.Path,
                    node.Data,
                    node.Mode
                );
                CommitResult written = await _services.Lanes.CommitAsync(one, CancellationToken.None).ConfigureAwait(false);
                if (!written.Committed)
                {
                    throw new StoreUnavailableException($"ZooKeeper refuses a piece of the body: {written.Error}.");
                }

                _services.Shares.Charge(account, node.Path, node.DataBytes, written.Zxid);
            }
        }
        catch (EffectUnknownException e)
        {
            // Whether the piece is there or not: no version has it.
            throw new StoreUnavailableException("A piece of the body could not be written in time.", e);
        }
        finally
        {
            _services.Lanes.Budget.Settle(admitted);
        }
    }

    private async Task RemoveIfUnusedAsync(string name, CancellationToken cancellation)
    {
        string directory = $"{_path}/{name}";
        CommitResult closed = await _services
            .Lanes.CommitAsync(new AtomicWrite(directory).SetData(directory, default, 0), cancellation)
            .ConfigureAwait(false);
        if (
            closed.Error == ErrorCode.NoNode
            || await _services
                .Store.ReadAsync((client, token) => StoreCalls.GetLatestStatAsync(client, _bodies.PathOf(name), token), cancellation)
                .ConfigureAwait(false)
                is not null
        )
        {
            return;
        }

        var unit = new AtomicWrite(directory);
        foreach (string piece in await _services.Store.GetNamesAsync(directory, cancellation).ConfigureAwait(false))
        {
            unit.Delete($"{directory}/{piece}", -1);
        }

        // Refused if another instance does it at the same time.
        await _services.Lanes.CommitAsync(unit.Delete(directory, -1), cancellation).ConfigureAwait(false);
    }

    private Task<ReadOnlyMemory<byte>?> ReadAsync(string name)
    {
        string path = $"{_path}/{name}";
        return _services.Store.ReadAsync(
            async (client, token) =>
            {
                // This server may be behind the one that has told of the version.
                await client.SyncAsync(path, token).ConfigureAwait(false);
                return (await _services.Reads.GetBodiesAsync(client, [path], token).ConfigureAwait(false))[0]?.Data;
            },
            CancellationToken.None
        );
    }
}

/// <summary>The pieces of a body that is to be put.</summary>
/// <param name="Directory">The node above them.</param>
/// <param name="Data">The pieces.</param>
/// <param name="Forms">What the node of the body says of them.</param>
internal sealed record NewPieces(string Directory, ReadOnlyMemory<byte>[] Data, ReadOnlyMemory<byte> Forms)
{
    /// <summary>What the body is called.</summary>
    internal string Name { get; } = Directory[(Directory.LastIndexOf('/') + 1)..];

    internal int Bytes { get; } = Data.Sum(piece => piece.Length);

    /// <summary>Adds that a version takes them, on condition that nobody removes them.</summary>
    internal void AddUseTo(AtomicWrite unit) => unit.SetData(Directory, default, 0);
}
