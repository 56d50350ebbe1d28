using System.Globalization;
using LockService.Api.Access;
using LockService.Api.Connections;
using LockService.Api.Problems;
using LockService.Recipes.Auditing;

namespace LockService.Api.Audit;

/// <summary>Words the entries of the audit log, so that a search for a resource's name reads as its history.</summary>
internal static class AuditEntryBuilder
{
    /// <summary>Any request that no other method describes.</summary>
    internal static AuditEntry Request(HttpContext context, ProblemKind? problem, AuditedNames names)
    {
        string route = AuditLineFormatter.RouteOf(context) is { Length: > 0 } known ? known : "to an unknown path";
        string resources = names.Names.Count > 0 ? $" for {names}" : "";
        if (AuditedNames.InPath(context.Request.RouteValues) is [string name])
        {
            route = route.Replace($"{{{LoggedPath.Name}}}", name, StringComparison.Ordinal);
            resources = names.Names is [string only] && only == name ? "" : resources;
        }

        string code = problem is null ? "" : $" {problem.Code}";
        string message =
            $"{context.Principal ?? CallerAddress.Of(context)} sent {context.Request.Method} {route}{resources}, and got {context.Response.StatusCode}{code}";
        if (context.Features.Get<AuditedPurge>() is { } purge)
        {
            message += $". {purge}";
        }

        return new AuditEntry(message, names) { Request = context, Problem = problem };
    }

    /// <summary>A successful acquire or campaign.</summary>
    /// <param name="names">The resource.</param>
    /// <param name="lease">The lease in the response.</param>
    /// <param name="isReplay">Whether the response repeats that of an earlier attempt, so that no second lease was granted.</param>
    internal static AuditEntry Granted(HttpContext context, AuditedNames names, AuditedReply.Lease lease, bool isReplay)
    {
        string message = isReplay
            ? $"A retry by '{lease.Owner}' received its existing lease on {names} with fencing token {lease.FencingToken}"
            : $"A lease on {names} was granted to '{lease.Owner}' with fencing token {lease.FencingToken} and a TTL of {Duration(TimeSpan.FromMilliseconds(lease.TtlMs))}";
        return new AuditEntry(message, names)
        {
            Request = context,
            Event = isReplay ? "replayed" : "granted",
            Owner = lease.Owner,
            FencingToken = lease.FencingToken,
        };
    }

    /// <summary>A holder's request for a lease that had already ended.</summary>
    /// <param name="problem">The error; null for a batch, which succeeds even if some of its leases are lost.</param>
    /// <param name="names">The resources of the lost leases.</param>
    /// <param name="action">What the holder asked for, such as <c>renewal</c>.</param>
    internal static AuditEntry Late(HttpContext context, ProblemKind? problem, AuditedNames names, string action) =>
        new($"A late {action} was rejected, because the lease on {names} had already ended", names)
        {
            Request = context,
            Problem = problem,
            Event = "rejected",
        };

    internal static AuditEntry Ended(LeaseAuditEvent lease, DateTimeOffset now)
    {
        var names = new AuditedNames(lease.Kind, [lease.Name]);
        (string type, string verb) = lease.Reason switch
        {
            LeaseEndReason.Expired => ("expired", "expired"),
            LeaseEndReason.MaxHold => ("max-hold", "reached its maximum hold time"),
            LeaseEndReason.Revoked => ("revoked", "was revoked"),
            _ => ("released", "was released"),
        };
        return new AuditEntry(
            $"The lease of '{lease.Owner}' on {names} with fencing token {lease.FencingToken} {verb} after {Duration(now - lease.GrantedAt)}",
            names
        )
        {
            Event = type,
            EndZxid = lease.EndZxid,
            Owner = lease.Owner,
            FencingToken = lease.FencingToken,
        };
    }

    internal static AuditEntry Dead(DeadLetter letter)
    {
        var names = new AuditedNames("queues", [letter.Queue]);
        string consumer = letter.Owner is null ? "its consumer" : $"'{letter.Owner}'";
        string cause = letter.WasNacked ? $"{consumer} nacked it" : $"the lease of {consumer} expired";
        return new AuditEntry(
            $"The message {letter.MessageId} in {names} became a dead letter when {cause} at delivery {letter.Deliveries}",
            names
        )
        {
            Event = "dead",
            Owner = letter.Owner,
        };
    }

    /// <summary>Such as <c>12 ms</c>, <c>1.2 s</c>, <c>13.5 min</c> or <c>26 h</c>.</summary>
    private static string Duration(TimeSpan time)
    {
        (double amount, string unit) = time.TotalSeconds switch
        {
            < 1 => (Math.Max(0, Math.Round(time.TotalMilliseconds)), "ms"),
            < 120 => (time.TotalSeconds, "s"),
            < 7200 => (time.TotalMinutes, "min"),
            _ => (time.TotalHours, "h"),
        };
        return string.Create(CultureInfo.InvariantCulture, $"{amount:0.#} {unit}");
    }
}
