using System.Globalization;
using LockService.Testing.Histories;
using LockService.Verification.Tests.Faults.Nemeses;

namespace LockService.Verification.Tests.Faults.Workloads;

/// <summary>
/// The transfer workload. Transactions move amounts between accounts and increment a sequence counter. Other clients read all accounts in
/// one transaction, and must always see the same sum.
/// </summary>
internal sealed class TransferFaultWorkload(ServiceCaller caller, long start, int seed) : IWorkload
{
    private const int Accounts = 4;
    private const long Beginning = 100;
    private const int Payers = 6;
    private const int Readers = 3;
    private const string Counter = "transfers";

    private readonly Commands _commands = new(caller, "transfer", start);
    private readonly CounterHistory _history = new(start);
    private readonly List<Transfer> _transfers = [];
    private readonly Dictionary<string, long> _last = [];

    public string Name => "transfers";

    public long Operations => caller.Operations;

    public IReadOnlyDictionary<string, int> Unknown => _commands.Unknown;

    public async Task RunAsync(CancellationToken stop)
    {
        using var grace = new GracePeriod(stop);
        object[] begin = [Set(Counter, 0), .. Enumerable.Range(0, Accounts).Select(account => Set(NameOf(account), Beginning))];
        SettledReply begun = await caller.SettleAsync(0, "/v1/transactions", new { then = begin }, "transfers-begin", grace.Over);
        if (caller.Judge(begun.Reply, "The first transaction") == CallOutcome.Done)
        {
            await Task.WhenAll(
                Enumerable.Range(0, Payers + Readers).Select(worker => WorkAsync(worker, new Random(seed + worker), stop, grace.Over))
            );
        }
    }

    public async Task<bool> HasSettledAsync()
    {
        long? number = await ReadAsync(new Random(seed), CancellationToken.None);
        _last[Counter] = number ?? 0;
        return number is not null;
    }

    public IReadOnlyList<CheckReport> Check(FaultTimeline faults) =>
        [
            TransferChecker.Check(_transfers, Accounts, Accounts * Beginning),
            CounterChecker.Check(_history, _last),
            LockFaultWorkload.Responses(caller),
        ];

    private static string NameOf(int account) => string.Create(CultureInfo.InvariantCulture, $"account-{account}");

    private static object Set(string counter, long value) => new { setCounter = new { counter, value } };

    private static object Read(string counter) => new { read = new { counter } };

    private async Task WorkAsync(int worker, Random random, CancellationToken stop, CancellationToken giveUp)
    {
        while (!stop.IsCancellationRequested)
        {
            await (worker < Payers ? TransferAsync(random, giveUp) : ReadAsync(random, giveUp));
            await Task.Delay(TimeSpan.FromMilliseconds(random.Next(100, 500)), TimeProvider.System, CancellationToken.None);
        }
    }

    private async Task TransferAsync(Random random, CancellationToken giveUp)
    {
        int from = random.Next(Accounts);
        string payer = NameOf(from);
        string payee = NameOf((from + random.Next(1, Accounts)) % Accounts);
        long amount = random.Next(1, 60);
        object[] enough = random.Next(2) == 0 ? [new { counter = payer, atLeast = amount }] : [];
        object[] operations =
        [
            new
            {
                increment = new
                {
                    counter = payer,
                    by = -amount,
                    min = 0,
                },
            },
            new { increment = new { counter = payee, by = amount } },
            new { increment = new { counter = Counter } },
        ];
        TimeSpan invoked = _history.Now;
        (CallOutcome outcome, Reply? reply) = await _commands.AskAsync(
            random,
            new ServiceCommand(
                HttpMethod.Post,
                "/v1/transactions",
                new Dictionary<string, object> { ["if"] = enough, ["then"] = operations }
            ),
            giveUp,
            refusals: 409
        );
        long[] values = outcome == CallOutcome.Done && reply!.Body.GetProperty("succeeded").GetBoolean() ? ValuesOf(reply) : [];
        outcome = outcome == CallOutcome.Done && values.Length == 0 ? CallOutcome.Rejected : outcome;
        Record(invoked, isRead: false, outcome, values);
        if (values is [var paid, var received, var number])
        {
            Add(
                new Transfer(
                    number,
                    new Dictionary<string, long> { [payer] = -amount, [payee] = amount },
                    new Dictionary<string, long> { [payer] = paid, [payee] = received }
                )
            );
        }
    }

    /// <returns>The sequence counter, or null if the read failed.</returns>
    private async Task<long?> ReadAsync(Random random, CancellationToken giveUp)
    {
        string[] accounts = [.. Enumerable.Range(0, Accounts).Select(NameOf)];
        TimeSpan invoked = _history.Now;
        (CallOutcome outcome, Reply? reply) = await _commands.AskAsync(
            random,
            new ServiceCommand(HttpMethod.Post, "/v1/transactions", new { then = accounts.Append(Counter).Select(Read) }),
            giveUp
        );
        if (outcome != CallOutcome.Done)
        {
            return null;
        }

        long[] values = ValuesOf(reply!);
        Record(invoked, isRead: true, outcome, values);
        Add(new Transfer(values[^1], Changes: null, accounts.Zip(values).ToDictionary(pair => pair.First, pair => pair.Second)));
        return values[^1];
    }

    private static long[] ValuesOf(Reply reply) =>
        [.. reply.Body.GetProperty("results").EnumerateArray().Select(result => result.GetProperty("value").GetInt64())];

    private void Add(Transfer transfer)
    {
        lock (_transfers)
        {
            _transfers.Add(transfer);
        }
    }

    private void Record(TimeSpan invoked, bool isRead, CallOutcome outcome, long[] values) =>
        _history.Add(
            new CounterOperation
            {
                Counter = Counter,
                IsRead = isRead,
                Invoked = invoked,
                Completed = _history.Now,
                Outcome = outcome,
                Values = [.. values.TakeLast(1)],
            }
        );
}
