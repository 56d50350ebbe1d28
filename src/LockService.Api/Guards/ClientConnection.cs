using System.IO.Pipelines;
using System.Net;
using LockService.Api.Problems;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace LockService.Api.Guards;

/// <summary>One connection: pending until a request on it is let in, then in use.</summary>
/// <param name="admission">What limits all of them.</param>
/// <param name="connection">The server's connection.</param>
/// <param name="source">Where it comes from.</param>
internal sealed class ClientConnection(ConnectionAdmission admission, ConnectionContext connection, IPAddress source)
    : IDecrementConcurrentConnectionCountFeature
{
    private int _silentSeconds;
    private volatile bool _hasBegun;
    private volatile bool _isAdmitted;

    internal IPAddress Source => source;

    /// <summary>In whose share it is.</summary>
    internal ConnectionSeat Seat { get; } = new();

    /// <summary>Its place among those that are pending; in no list if it is not. For <see cref="ConnectionAdmission"/> only, as is the next one.</summary>
    internal LinkedListNode<ClientConnection> Place => field ??= new(this);

    internal bool IsInUse { get; set; }

    /// <summary>Waits for the first bytes. Until then the connection costs little more than its socket.</summary>
    /// <returns>False if there will be none.</returns>
    internal async Task<bool> BeginAsync()
    {
        PipeReader input = connection.Transport.Input;
        CancellationToken closing = connection.Features.Get<IConnectionLifetimeNotificationFeature>()?.ConnectionClosedRequested ?? default;
        using CancellationTokenRegistration registration = closing.UnsafeRegister(
            static input => ((PipeReader)input!).CancelPendingRead(),
            input
        );
        try
        {
            ReadResult read = await input.ReadAsync(CancellationToken.None);
            _hasBegun = !read.Buffer.IsEmpty;
            input.AdvanceTo(read.Buffer.Start);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            // The client has gone, or was silent for too long.
        }

        return _hasBegun;
    }

    /// <summary>A request has come.</summary>
    internal void Hear()
    {
        if (!_isAdmitted)
        {
            admission.Refresh(this);
        }
    }

    /// <summary>That request is let in.</summary>
    /// <exception cref="ProblemException">Too many connections are in use.</exception>
    internal void Admit()
    {
        if (!_isAdmitted)
        {
            _isAdmitted = admission.TryAdmit(this)
                ? true
                : throw new ProblemException(new QuotaExceeded("connections", admission.Limit, admission.Limit));
        }
    }

    internal void Abort() => connection.Abort();

    /// <summary>Called every second, by a thread of the server's own. Once there is a first byte, the server's own deadlines count.</summary>
    internal void CountSecond()
    {
        if (!_hasBegun && ++_silentSeconds > ConnectionAdmission.IdleTime.TotalSeconds)
        {
            Abort();
        }
    }

    /// <summary>It has become a socket. The server counts those by itself.</summary>
    void IDecrementConcurrentConnectionCountFeature.ReleaseConnection() => admission.Remove(this);
}
