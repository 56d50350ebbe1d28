using System.Diagnostics;
using LockService.ZooKeeper.Protocol;

namespace LockService.ZooKeeper.Session;

/// <summary>Records the duration metric and trace span of one request. It is created only while a listener is attached.</summary>
internal sealed class RequestObservation
{
    private readonly string _operation;
    private readonly TimeProvider _clock;
    private readonly long _start;
    private readonly Activity? _activity;
    private int _stopped;

    private RequestObservation(OpCode op, TimeProvider clock)
    {
        _operation = op.ToString();
        _clock = clock;
        _start = clock.GetTimestamp();

        // Create a span only inside an active trace. Otherwise each background request would become a useless single-span trace.
        if (Activity.Current is { IsAllDataRequested: true, IsStopped: false } callers)
        {
            // StartActivity changes Activity.Current. Restore the caller's activity, because this method returns before the request
            // completes.
            _activity = Telemetry.Activities.StartActivity(_operation, ActivityKind.Client);
            Activity.Current = callers;
            _activity?.SetTag("db.system.name", "zookeeper").SetTag("db.operation.name", _operation);
        }
    }

    /// <returns>Null if no metrics or trace listener is attached.</returns>
    internal static RequestObservation? Start(OpCode op, TimeProvider clock) =>
        Telemetry.ObservesRequests ? new RequestObservation(op, clock) : null;

    /// <summary>Records a reply. An expected error, such as NoNode for a read, is passed as Ok and counts as success.</summary>
    internal void Answered(ErrorCode rejection) =>
        Stop(rejection == ErrorCode.Ok ? "Done" : nameof(RequestOutcome.Rejected), rejection == ErrorCode.Ok ? null : rejection.ToString());

    internal void Failed(Exception failure) =>
        Stop(
            failure switch
            {
                ZooKeeperException e => e.Outcome.ToString(),
                RequestAbandonedException e => e.Outcome.ToString(),
                _ => nameof(RequestOutcome.Unknown),
            },
            failure is RequestRejectedException rejected ? rejected.Code.ToString() : failure.GetType().Name
        );

    /// <summary>Records the outcome. A reply and a cancellation can race, so only the first call has an effect.</summary>
    private void Stop(string outcome, string? error)
    {
        if (Interlocked.Exchange(ref _stopped, 1) != 0)
        {
            return;
        }

        var tags = new TagList { { "operation", _operation }, { "outcome", outcome } };
        if (error is not null)
        {
            tags.Add("error.type", error);
        }

        Telemetry.RequestDuration.Record(_clock.GetElapsedTime(_start).TotalSeconds, tags);
        if (_activity is { } activity)
        {
            activity.SetTag("outcome", outcome);
            if (error is not null)
            {
                activity.SetTag("error.type", error).SetStatus(ActivityStatusCode.Error);
            }

            Activity? current = Activity.Current;
            activity.Stop();
            Activity.Current = current;
        }
    }
}
