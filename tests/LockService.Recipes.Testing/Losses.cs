using LockService.Store.Commit;
using LockService.Testing;
using LockService.ZooKeeper;
using Xunit;
using Xunit.Sdk;

namespace LockService.Recipes.Testing;

/// <summary>The ways in which a transaction or its reply can be lost.</summary>
public enum Loss
{
    /// <summary>The transaction is applied, and the connection drops before the reply.</summary>
    Reply,

    /// <summary>The connection drops before the request reaches the server.</summary>
    Request,

    /// <summary>The transaction is applied, and the connection is reset in the middle of the reply.</summary>
    HalfTheReply,

    /// <summary>The transaction is applied, the reply is lost, and the session expires.</summary>
    ReplyAndSession,

    /// <summary>The request is lost, and the session expires.</summary>
    RequestAndSession,
}

/// <summary>Runs a test once for each of several loss cases, concurrently.</summary>
/// <param name="test">The test. It receives the loss, and the number of batches after which a sequence znode is replaced.</param>
public delegate Task LossRunner(Func<Loss, int, Task> test);

/// <summary>Injects each kind of <see cref="Loss"/> into a write under test.</summary>
internal static class Losses
{
    /// <summary>
    /// Every kind of loss, in two configurations. A commit pipeline uses its sequence znode to find out whether a lost batch was applied,
    /// and replaces that znode after a given number of batches. Here that number is either 1 or the normal maximum.
    /// </summary>
    private static readonly (Loss Loss, int MarkerVersions)[] s_cases =
    [
        .. from loss in Enum.GetValues<Loss>()
        from sequenceZnodeVersions in (int[])[1, SequenceZnode.MaxVersion]
        select (loss, sequenceZnodeVersions),
    ];

    /// <summary>The <see cref="LossRunner"/> for all ten cases.</summary>
    internal static Task OfEveryKindAsync(Func<Loss, int, Task> test) => RunAsync(s_cases, test);

    /// <summary>A <see cref="LossRunner"/> for two random cases: one in which the session survives and one in which it expires.</summary>
    /// <param name="output">Receives the seed.</param>
    internal static LossRunner Sample(ITestOutputHelper output) =>
        test =>
        {
            var random = new Random(Seeds.Draw(output.WriteLine));
            return RunAsync(
                s_cases.GroupBy(testCase => testCase.Loss.EndsSession()).Select(group => group.ElementAt(random.Next(group.Count()))),
                test
            );
        };

    /// <summary>
    /// Runs a test for every kind of write, with a lost request and with a lost reply, while the session moves to another server of an
    /// ensemble.
    /// </summary>
    /// <param name="ensemble">A running ensemble, which other tests may use too.</param>
    /// <param name="test">Receives an instance, the kind of write, the loss, and the function that arms the fault.</param>
    internal static async Task OfAMovedSessionAsync<TChange>(
        ZooKeeperEnsemble ensemble,
        Func<TestInstance, TChange, Loss, Func<Func<Task?, Task>>, Task> test
    )
        where TChange : struct, Enum
    {
        await using var root = new ZooKeeperClient(PatientOptions.For(ensemble.ConnectString));
        (TChange Change, Loss Loss)[] all =
        [
            .. from change in Enum.GetValues<TChange>() from loss in (Loss[])[Loss.Reply, Loss.Request] select (change, loss),
        ];
        await Task.WhenAll(all.Select((testCase, turn) => NamedAsync($"{testCase.Change}, {testCase.Loss} lost", async () =>
                    {
                        string chroot = $"/test-{Guid.NewGuid():N}";
                        await root.CreateAsync(chroot);
                        await using TestInstance instance = await TestInstance.StartAsync(ensemble.Servers[turn % 3], chroot);
                        await test(instance, testCase.Change, testCase.Loss, () =>
                        {
                            Func<Task?, Task> lose = Arrange(instance, testCase.Loss);
                            instance.Proxy.Refuse();
                            return async call =>
                            {
                                await lose(call);
                                instance.Proxy.Retarget(ensemble.Servers[(turn + 1) % 3].Port);
                                instance.Proxy.Admit();
                            };
                        });
                    })));
    }

    private static Task RunAsync(IEnumerable<(Loss Loss, int MarkerVersions)> cases, Func<Loss, int, Task> test) =>
        Task.WhenAll(
            cases.Select(testCase =>
                NamedAsync(
                    $"{testCase.Loss} lost, {(testCase.MarkerVersions == 1 ? "rotating sequence znode" : "stable sequence znode")}",
                    () => test(testCase.Loss, testCase.MarkerVersions)
                )
            )
        );

    /// <summary>Runs a test, and prefixes a failure with the description of its case.</summary>
    private static async Task NamedAsync(string circumstances, Func<Task> test)
    {
        try
        {
            await test();
        }
        catch (Exception e)
        {
            throw new XunitException($"{circumstances}: {e.Message}", e);
        }
    }

    internal static bool EndsSession(this Loss loss) => loss is Loss.ReplyAndSession or Loss.RequestAndSession;

    /// <summary>Arms the fault for the next write.</summary>
    /// <returns>
    /// A function that waits for the fault and then, if the loss includes the session, expires the session. Its argument is the task of the
    /// call under test if that call may finish without writing, or null if the fault must occur.
    /// </returns>
    internal static Func<Task?, Task> Arrange(TestInstance instance, Loss loss)
    {
        ZooKeeperProxy proxy = instance.Proxy;
        Task struck = loss switch
        {
            Loss.HalfTheReply => proxy.ResetInMidReply(RequestKind.Multi),
            Loss.Request or Loss.RequestAndSession => proxy.CutBeforeForwarding(RequestKind.Multi),
            _ => proxy.DropNextReply(RequestKind.Multi),
        };
        if (loss.EndsSession())
        {
            proxy.Refuse();
        }

        return async call =>
        {
            await Eventually.CompletesAsync("the fault has struck", call is null ? struck : Task.WhenAny(struck, call));
            if (loss.EndsSession())
            {
                if (struck.IsCompleted)
                {
                    await instance.KillSessionAsync();
                }

                proxy.Admit();
            }
        };
    }
}
