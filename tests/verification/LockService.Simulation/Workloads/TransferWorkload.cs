using System.Globalization;
using LockService.Recipes.Counters;
using LockService.Recipes.Preview.Transactions;
using LockService.Simulation.Clients;
using LockService.Simulation.Faults;
using LockService.Testing.Histories;

namespace LockService.Simulation.Workloads;

/// <summary>
/// The transfer workload. Transactions move amounts between accounts and increment a sequence counter. Other clients read all accounts in a
/// transaction, or increment the counter without one.
/// </summary>
internal sealed class TransferWorkload : IWorkload
{
    private const string Counter = "transfers";
    private const long Beginning = 100;

    private readonly Cluster _cluster;
    private readonly Random _random;
    private readonly CommandClient _client;
    private readonly CounterHistory _history;
    private readonly string[] _accounts;
    private readonly List<Transfer> _transfers = [];
    private readonly Dictionary<string, long> _last = [];
    private bool _hasBegun;

    internal TransferWorkload(Cluster cluster)
    {
        (_cluster, _random) = (cluster, cluster.Random);
        _client = new CommandClient(cluster, "transfer");
        _history = new CounterHistory(clock: cluster.Outside.Clock);
        _accounts =
        [
            .. Enumerable.Range(0, _random.Next(2, 5)).Select(number => string.Create(CultureInfo.InvariantCulture, $"account-{number}")),
        ];
    }

    public async Task RunAsync()
    {
        TransactionOperation[] begin =
        [
            new TransactionOperation.SetCounter(Counter, 0),
            .. _accounts.Select(account => new TransactionOperation.SetCounter(account, Beginning)),
        ];
        _hasBegun = (await RunAsync([], begin, isKeyed: true)).Outcome == CallOutcome.Done;
        if (_hasBegun)
        {
            await Task.WhenAll(Enumerable.Range(0, _random.Next(2, 10)).Select(_ => WorkAsync(_random.Next(5, 40))));
        }
    }

    public async Task ConcludeAsync()
    {
        if (_hasBegun)
        {
            _last[Counter] = await _client.KnowAsync(
                async (service, aborted) => (await service.Counters.GetAsync(Counter, aborted))?.Value ?? -1
            );
            await ReadAsync();
        }
    }

    public IEnumerable<CheckReport> Check(FaultTimes faults) =>
        [TransferChecker.Check(_transfers, _accounts.Length, Beginning * _accounts.Length), CounterChecker.Check(_history, _last)];

    private async Task WorkAsync(int turns)
    {
        for (int i = 0; i < turns; i++)
        {
            switch (_random.Next(10))
            {
                case < 3:
                    await ReadAsync();
                    break;
                case 3:
                    await ChangeAsync([], [], [.. _accounts.Select(account => new TransactionOperation.Read(ReadKind.Counter, account))]);
                    break;
                case 4:
                    await CountAsync();
                    break;
                default:
                    await TransferAsync();
                    break;
            }

            await _client.PauseAsync(0, 80);
        }
    }

    private Task TransferAsync()
    {
        int from = _random.Next(_accounts.Length);
        string payer = _accounts[from];
        string payee = _accounts[(from + _random.Next(1, _accounts.Length)) % _accounts.Length];
        long amount = _random.Next(1, 60);
        var enough = new TransactionCondition.Counter(payer, amount, long.MaxValue);
        return ChangeAsync(
            _random.Next(2) == 0 ? [enough] : [],
            new Dictionary<string, long> { [payer] = -amount, [payee] = amount },
            [
                new TransactionOperation.Increment(payer, new IncrementOptions { By = -amount, Min = 0 }),
                new TransactionOperation.Increment(payee, new IncrementOptions { By = amount }),
            ]
        );
    }

    /// <summary>Runs the operations in a transaction that also increments the sequence counter.</summary>
    private async Task ChangeAsync(TransactionCondition[] conditions, Dictionary<string, long> changes, TransactionOperation[] operations)
    {
        TimeSpan invoked = _history.Now;
        Response<TransactionAnswer> response = await RunAsync(
            conditions,
            [.. operations, new TransactionOperation.Increment(Counter, new IncrementOptions())],
            isKeyed: _random.Next(2) == 0
        );
        bool isRefused = response.Outcome == CallOutcome.Rejected || response.Value is TransactionAnswer.Done { Succeeded: false };
        IReadOnlyList<OperationResult> results = response.Value is TransactionAnswer.Done { Succeeded: true } done ? done.Results : [];
        Record(
            invoked,
            isRead: false,
            isRefused ? CallOutcome.Rejected : response.Outcome,
            [.. results.TakeLast(1).Select(result => result.Value!.Value)]
        );
        if (results.Count > 0)
        {
            Add(results[^1].Value!.Value, changes, operations, results);
        }
    }

    /// <summary>Increments the sequence counter outside a transaction.</summary>
    private async Task CountAsync()
    {
        TimeSpan invoked = _history.Now;
        Response<long> response = await _client.AskAsync(isKeyed: _random.Next(2) == 0, async (service, key, aborted) =>
        {
            IncrementResult result = await service.Counters.IncrementAsync(Counter, new IncrementOptions { Key = key }, aborted);
            return new Response<long>(Response<long>.Ok, result.Value);
        });
        Record(invoked, isRead: false, response.Outcome, response.Outcome == CallOutcome.Done ? [response.Value] : []);
        if (response.Outcome == CallOutcome.Done)
        {
            Add(response.Value, [], [], []);
        }
    }

    private async Task ReadAsync()
    {
        TransactionOperation[] reads = [.. _accounts.Append(Counter).Select(name => new TransactionOperation.Read(ReadKind.Counter, name))];
        TimeSpan invoked = _history.Now;
        Response<TransactionAnswer> response = await RunAsync([], reads, isKeyed: false);
        if (response.Value is TransactionAnswer.Done { Results: var results })
        {
            Record(invoked, isRead: true, CallOutcome.Done, [results[^1].Value ?? -1]);
            Add(results[^1].Value ?? -1, null, reads[..^1], results);
        }
    }

    private Task<Response<TransactionAnswer>> RunAsync(
        IReadOnlyList<TransactionCondition> conditions,
        IReadOnlyList<TransactionOperation> operations,
        bool isKeyed
    ) => _client.AskAsync(isKeyed, async (service, key, aborted) =>
        {
            TransactionAnswer response = await service.Transactions.RunAsync(conditions, operations, [], key, aborted);
            return new Response<TransactionAnswer>(response is TransactionAnswer.Done ? Response<bool>.Ok : Response<bool>.Held, response);
        });

    private void Add(
        long number,
        Dictionary<string, long>? changes,
        TransactionOperation[] operations,
        IReadOnlyList<OperationResult> results
    )
    {
        var told = new Dictionary<string, long>();
        foreach ((TransactionOperation operation, OperationResult result) in operations.Zip(results))
        {
            string account = operation is TransactionOperation.Increment increment
                ? increment.Name
                : ((TransactionOperation.Read)operation).Name;
            told[account] = result.Value ?? -1;
        }

        _transfers.Add(new Transfer(number, changes, told));
        _cluster.Tell("client", $"change {number} of {string.Join(", ", changes ?? [])}: {string.Join(", ", told)}");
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
                Values = values,
            }
        );
}
