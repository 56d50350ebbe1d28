using System.Security.Claims;
using Microsoft.AspNetCore.Authentication;

namespace LockService.Api.Access;

/// <summary>An API key or certificate name from the key file, with the identity that it authenticates.</summary>
internal sealed class Credential
{
    /// <summary>
    /// How long in-flight requests may continue after their credential is withdrawn. Only waits and event streams take longer. Aborting an
    /// ordinary request would leave its outcome unknown to the client.
    /// </summary>
    internal static readonly TimeSpan Grace = TimeSpan.FromSeconds(3);

    /// <summary>Expiry times further away than this get no timer yet, because timer delays are limited to about 49 days.</summary>
    private static readonly TimeSpan s_longest = TimeSpan.FromDays(30);

    /// <summary>
    /// The maximum duration of a request authenticated by a token or certificate. Its signing key or authority may be withdrawn, and the
    /// service does not track which requests depend on it, so long event streams must reconnect and authenticate again.
    /// </summary>
    private static readonly TimeSpan s_trust = TimeSpan.FromHours(1);

    private readonly TimeProvider _clock;
    private readonly CancellationTokenSource _ended;

    /// <summary>The expiry time in UTC ticks.</summary>
    private long _expiry = long.MaxValue;

    internal Credential(Principal principal, string id, byte[]? hash, string terms, CancellationTokenSource ended, TimeProvider clock)
    {
        _clock = clock;
        _ended = ended;
        Hash = hash;
        Terms = terms;
        var permissions = new Permissions(principal.Permissions.Select(text => Permission.Parse(text)!));
        Caller = new CallerIdentity(principal.Name, KeyAuthentication.SchemeName, id, permissions, _ended.Token);
        User = new ClaimsPrincipal(Caller);
        Accepted = Task.FromResult(AuthenticateResult.Success(new AuthenticationTicket(User, KeyAuthentication.SchemeName)));
    }

    /// <summary>The SHA-256 hash of the secret; null for a certificate.</summary>
    internal byte[]? Hash { get; }

    /// <summary>
    /// The principal's name, the hash and the permissions as one string, used to detect changes when the file is reloaded.
    /// </summary>
    internal string Terms { get; }

    internal CallerIdentity Caller { get; }

    internal ClaimsPrincipal User { get; }

    /// <summary>The successful authentication result, cached because every request needs it.</summary>
    internal Task<AuthenticateResult> Accepted { get; }

    internal bool HasExpired => Volatile.Read(ref _expiry) is < long.MaxValue and var expiry && _clock.GetUtcNow().UtcTicks >= expiry;

    /// <summary>
    /// Returns a token that is cancelled shortly after a request's JWT or certificate expires, or after one hour at the latest.
    /// </summary>
    /// <param name="context">The request.</param>
    /// <param name="expiry">When the credential expires.</param>
    /// <param name="ended">Cancelled if the credential is withdrawn earlier.</param>
    internal static CancellationToken EndOf(HttpContext context, DateTimeOffset expiry, CancellationToken ended = default)
    {
        TimeProvider clock = context.RequestServices.GetRequiredService<TimeProvider>();
        TimeSpan left = expiry - clock.GetUtcNow() + Grace;
        var end = new CancellationTokenSource(left < s_trust ? left : s_trust, clock);
        context.Response.RegisterForDispose(end);
        context.Response.RegisterForDispose(ended.UnsafeRegister(static end => ((CancellationTokenSource)end!).Cancel(), end));
        return end.Token;
    }

    /// <summary>
    /// Sets the expiry, which can change with every reload. A timer ends long-running requests on time even if the file can no longer be
    /// read.
    /// </summary>
    internal void ExpireAt(DateTimeOffset? expiry, DateTimeOffset now)
    {
        Volatile.Write(ref _expiry, expiry?.UtcTicks ?? long.MaxValue);
        _ended.CancelAfter(expiry - now is { } left && left < s_longest ? left + Grace : Timeout.InfiniteTimeSpan);
    }

    internal void End() => _ended.CancelAfter(Grace);
}
