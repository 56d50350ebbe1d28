using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using LockService.Contracts;
using Microsoft.Extensions.Logging;

namespace LockService.Client.Calls;

/// <summary>
/// Sends requests, and sends them again under their keys while the service is away, for up to <see cref="LockServiceOptions.RetryTimeout"/>. A few at a time have
/// connections of their own; many share one.
/// </summary>
internal sealed partial class ServiceCaller : IDisposable
{
    /// <summary>The service answers within 3 s, and after that it is worth a new connection: perhaps to another instance.</summary>
    private static readonly TimeSpan s_answerTime = TimeSpan.FromSeconds(5);

    private readonly HttpClient _http;
    private readonly Instances _instances;
    private readonly SharedConnection? _shared;
    private readonly TimeSpan _retryTimeout;
    private readonly TimeProvider _clock;
    private readonly ILogger _logger;
    private readonly SettledChanges _settled;
    private int _underWay;
    private volatile bool _isInTrouble;

    internal ServiceCaller(LockServiceOptions options, TimeProvider clock, ILogger logger)
    {
        (_retryTimeout, _clock, _logger) = (options.RetryTimeout, clock, logger);
        _http = new HttpClient(options.Handler ?? NewHandler(), disposeHandler: options.Handler is null)
        {
            Timeout = Timeout.InfiniteTimeSpan,
        };
        _instances = new Instances([options.Url, .. options.OtherUrls]);
        if (options.Key is { } key)
        {
            _http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", key);
        }

        _settled = new SettledChanges(call => SendOnceAsync(call, CancellationToken.None));
        _shared = options.SharesConnection ? new SharedConnection(_http, _instances, clock) : null;
    }

    /// <summary>Sends a request until there is an answer that another attempt would not change, or the call's deadline has come (<see cref="RetrySchedule"/>).</summary>
    /// <exception cref="OperationCanceledException">The caller gave up. Whether there was an effect is not known.</exception>
    internal async Task<Answer> SendAsync(Call call, CancellationToken cancellation)
    {
        Answer answer = await SendAmongOthersAsync(call, _retryTimeout, cancellation).ConfigureAwait(false);
        if (answer.Record is { } record)
        {
            _settled.Add(record);
        }

        if (answer.IsPassing)
        {
            return await RepeatAsync(call, answer, cancellation).ConfigureAwait(false);
        }

        _isInTrouble = false;
        return answer;
    }

    /// <summary>Sends a request once, on a connection that it has for itself. So renewals never wait behind other requests.</summary>
    /// <exception cref="OperationCanceledException">The caller gave up. Whether there was an effect is not known.</exception>
    internal Task<Answer> SendOnceAsync(Call call, CancellationToken cancellation) =>
        SendOnceAsync(call, socket: null, s_answerTime, cancellation);

    /// <summary>Has the next requests go to another instance, if there is one.</summary>
    internal void TryNextInstance() => _instances.Leave(_instances.Current);

    /// <summary>Reads something that is always there.</summary>
    /// <exception cref="LockServiceException">The service refuses it, or is away.</exception>
    internal async Task<T> ReadAsync<T>(string path, CancellationToken cancellation, TimeSpan wait = default) =>
        (await SendAsync(Call.Get(path, wait), cancellation).ConfigureAwait(false)).Read<T>();

    /// <summary>Reads something that may not exist.</summary>
    /// <returns>Null if it does not.</returns>
    /// <exception cref="LockServiceException">The service refuses it, or is away.</exception>
    internal async Task<T?> FindAsync<T>(string path, CancellationToken cancellation)
        where T : class
    {
        Answer answer = await SendAsync(Call.Get(path), cancellation).ConfigureAwait(false);
        return answer.IsUnless(ErrorCodes.NotFound) ? answer.Read<T>() : null;
    }

    /// <summary>Removes something.</summary>
    /// <returns>False if there was nothing.</returns>
    /// <exception cref="LockServiceException">The service refuses it, or is away.</exception>
    internal async Task<bool> RemoveAsync(string path, CancellationToken cancellation) =>
        (await SendAsync(Call.Change(HttpMethod.Delete, path), cancellation).ConfigureAwait(false)).IsUnless(ErrorCodes.NotFound);

    /// <summary>Opens a stream of events.</summary>
    /// <returns>Null if that is worth another attempt.</returns>
    /// <exception cref="LockServiceException">The service refuses it.</exception>
    internal async Task<HttpResponseMessage?> OpenStreamAsync(string path, string? lastEventId, CancellationToken cancellation)
    {
        Uri instance = _instances.Current;
        using HttpRequestMessage request = Call.Get(path).ToRequest(instance);
        request.Headers.Accept.Add(new MediaTypeWithQualityHeaderValue("text/event-stream"));
        if (!string.IsNullOrEmpty(lastEventId))
        {
            request.Headers.TryAddWithoutValidation("Last-Event-ID", lastEventId);
        }

        try
        {
            HttpResponseMessage response = await _http
                .SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellation)
                .ConfigureAwait(false);
            if (response.IsSuccessStatusCode)
            {
                _isInTrouble = false;
                return response;
            }

            using (response)
            {
                Answer answer = await Answer.ReadAsync(response, 0, cancellation).ConfigureAwait(false);
                return answer.IsPassing
                    ? await LaterAsync(answer.Problem!).ConfigureAwait(false)
                    : throw new LockServiceException(answer.Problem!);
            }
        }
        catch (Exception e) when (IsSilence(e) && !cancellation.IsCancellationRequested)
        {
            return await LaterAsync(Unreachable(instance, e)).ConfigureAwait(false);
        }

        async Task<HttpResponseMessage?> LaterAsync(Problem problem)
        {
            TellOnce(problem, "until it succeeds");
            TimeSpan pause = _instances.Leave(instance) ? TimeSpan.Zero : TimeSpan.FromMilliseconds(problem.RetryAfterMs ?? 0);
            await Task.Delay(pause, _clock, cancellation).ConfigureAwait(false);
            return null;
        }
    }

    /// <summary>A list that is read to its end, page by page.</summary>
    internal ResourceList<TItem> ListAsync<TPage, TItem>(
        string path,
        string? prefix,
        Func<TPage, ListPage<TItem>> split,
        CancellationToken cancellation
    )
        where TItem : class => new(delimiter => ReadPagesAsync(path, prefix, delimiter, split, cancellation));

    public void Dispose()
    {
        _shared?.Dispose();
        _http.Dispose();
    }

    /// <summary>Whether there was no answer. A connection that is reset as soon as it is made fails with the socket's own exception.</summary>
    internal static bool IsSilence(Exception e) =>
        e is HttpRequestException or IOException or SocketException or OperationCanceledException;

    /// <summary>Each page is a round trip, and as long as may be, unless the path has a query of its own.</summary>
    private async IAsyncEnumerable<ListPage<TItem>> ReadPagesAsync<TPage, TItem>(
        string path,
        string? prefix,
        string? delimiter,
        Func<TPage, ListPage<TItem>> split,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        string? limit = path.Contains('?', StringComparison.Ordinal) ? null : "1000";
        string? next = null;
        do
        {
            string address = ResourcePath.WithQuery(path, ("prefix", prefix), ("delimiter", delimiter), ("after", next), ("limit", limit));
            ListPage<TItem> page = split((await SendAsync(Call.Get(address), cancellation).ConfigureAwait(false)).Read<TPage>());
            next = page.Next;
            yield return page;
        } while (next is not null);
    }

    private async Task<Answer> RepeatAsync(Call call, Answer answer, CancellationToken cancellation)
    {
        var schedule = new RetrySchedule(_clock, answer.SentAt, call.Wait, _retryTimeout);
        bool mayBeDone = answer.MayBeDone;
        for (
            int tries = 1;
            answer.IsPassing && schedule.PauseAfter(answer, answer.IsInstanceAway && tries % _instances.Count != 0) is { } pause;
            tries++
        )
        {
            TellOnce(answer.Problem!, $"for {_retryTimeout.TotalSeconds:0} s");
            await Task.Delay(pause, _clock, cancellation).ConfigureAwait(false);
            answer = await SendAmongOthersAsync(call.WaitingFor(schedule.Wait), schedule.Left, cancellation).ConfigureAwait(false);
            mayBeDone |= answer.MayBeDone;
        }

        return mayBeDone && answer.IsPassing && call.Key is not null ? answer with { Problem = OutcomeUnknown(answer.Problem!) } : answer;
    }

    private async Task<Answer> SendAmongOthersAsync(Call call, TimeSpan retryTimeout, CancellationToken cancellation)
    {
        int underWay = Interlocked.Increment(ref _underWay);
        try
        {
            ServiceSocket? socket = _shared?.Find(underWay);
            TimeSpan answerTime = retryTimeout < s_answerTime ? retryTimeout : s_answerTime;
            return await SendOnceAsync(call, socket is not null && SocketMessage.Takes(call) ? socket : null, answerTime, cancellation)
                .ConfigureAwait(false);
        }
        finally
        {
            Interlocked.Decrement(ref _underWay);
        }
    }

    /// <param name="call">The request.</param>
    /// <param name="socket">Takes it; null for a connection of its own.</param>
    /// <param name="answerTime">How long the answer may take, beside the time for which the service may hold it back.</param>
    /// <param name="cancellation">Gives up.</param>
    private async Task<Answer> SendOnceAsync(Call call, ServiceSocket? socket, TimeSpan answerTime, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(call.Wait + answerTime + TransferTime(call.Body?.Length));
        Uri instance = socket?.Instance ?? _instances.Current;
        long sentAt = _clock.GetTimestamp();
        Answer answer;
        try
        {
            if (socket is not null)
            {
                answer = Answer.Of(await socket.AskAsync(call, limit.Token).ConfigureAwait(false), sentAt);
            }
            else
            {
                using HttpRequestMessage request = call.ToRequest(instance);
                using HttpResponseMessage response = await _http
                    .SendAsync(request, HttpCompletionOption.ResponseHeadersRead, limit.Token)
                    .ConfigureAwait(false);
                if (TransferTime(response.Content.Headers.ContentLength) is { Ticks: > 0 } longer)
                {
                    limit.CancelAfter(answerTime + longer);
                }

                answer = await Answer.ReadAsync(response, sentAt, limit.Token).ConfigureAwait(false);
            }
        }
        catch (Exception e) when (IsSilence(e) && !cancellation.IsCancellationRequested)
        {
            bool wasSent =
                e
                is not (
                    SocketException
                    or HttpRequestException
                    {
                        HttpRequestError: HttpRequestError.ConnectionError
                            or HttpRequestError.NameResolutionError
                            or HttpRequestError.SecureConnectionError
                    }
                );
            answer = new Answer(sentAt, Unreachable(instance, e), []) { WasCut = wasSent };
        }

        // The next requests had better take another way, if there is one.
        if (answer.IsInstanceAway && (_instances.Leave(instance) || answer.Problem!.Code == LockServiceException.Unreachable))
        {
            socket?.Retire();
        }

        return answer;
    }

    /// <summary>How long a large body may take on its way: a second for each MiB. Small ones need no time of their own.</summary>
    private static TimeSpan TransferTime(long? bytes) => TimeSpan.FromSeconds((bytes ?? 0) / (1024 * 1024));

    /// <summary>Says that calls have to be repeated, once until one succeeds.</summary>
    private void TellOnce(Problem problem, string howLong)
    {
        if (!_isInTrouble)
        {
            _isInTrouble = true;
            Log.Repeats(_logger, problem.Detail, howLong);
        }
    }

    /// <summary>The last try does not tell what became of earlier ones.</summary>
    private static Problem OutcomeUnknown(Problem last) =>
        last.Code == ErrorCodes.OutcomeUnknown
            ? last
            : new Problem
            {
                Status = (int)HttpStatusCode.GatewayTimeout,
                Code = ErrorCodes.OutcomeUnknown,
                Detail = $"{last.Detail} Nobody knows whether an earlier try was carried out.",
                RetryAfterMs = last.RetryAfterMs,
            };

    private static Problem Unreachable(Uri instance, Exception failure)
    {
        string why = failure is OperationCanceledException ? "it does not answer in time" : failure.GetBaseException().Message;
        return new Problem { Code = LockServiceException.Unreachable, Detail = $"The service at {instance} cannot be reached: {why}." };
    }

    /// <summary>
    /// Answers may be held back for minutes. So the connections say now and then that they are there: what lies between keeps them, and a peer that has gone is
    /// noticed.
    /// </summary>
    internal static SocketsHttpHandler NewHandler() =>
        new()
        {
            ConnectTimeout = s_answerTime,
            PooledConnectionLifetime = TimeSpan.FromMinutes(5),
            UseCookies = false,
            AllowAutoRedirect = false,
            ConnectCallback = static async (context, cancellation) =>
            {
                var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
                try
                {
                    // First: .NET 8 on Unix does not connect to a name with a socket that has these options.
                    await socket.ConnectAsync(context.DnsEndPoint, cancellation).ConfigureAwait(false);
                    socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
                    socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, 15);
                    socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, 5);
                    socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, 3);
                    return new NetworkStream(socket, ownsSocket: true);
                }
                catch
                {
                    socket.Dispose();
                    throw;
                }
            },
        };

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Warning, "{Reason} Trying again {HowLong}.")]
        internal static partial void Repeats(ILogger logger, string reason, string howLong);
    }
}
