using System.Text.Encodings.Web;
using LockService.Api.Problems;
using Microsoft.AspNetCore.Authentication;
using Microsoft.Extensions.Options;
using Microsoft.Net.Http.Headers;

namespace LockService.Api.Access;

/// <summary>
/// Takes API keys, hands tokens and certificates on to the framework's own handlers, and answers 401 for all of them.
/// </summary>
internal sealed class KeyAuthentication(
    IOptionsMonitor<AuthenticationSchemeOptions> options,
    ILoggerFactory log,
    UrlEncoder encoder,
    ReloadedFile<KeyRing>? keys = null
) : AuthenticationHandler<AuthenticationSchemeOptions>(options, log, encoder)
{
    /// <summary>The name of this handler, and of the scheme in the header.</summary>
    internal const string SchemeName = "Bearer";

    private static readonly Task<AuthenticateResult> s_nothing = Task.FromResult(AuthenticateResult.NoResult());
    private static readonly Task<AuthenticateResult> s_refused = Task.FromResult(
        AuthenticateResult.Fail("The key is unknown, wrong, or has expired.")
    );

    /// <summary>What follows the scheme in the header, or is where else the endpoint lets it be; empty if there is none.</summary>
    internal static ReadOnlySpan<char> CredentialOf(HttpContext context)
    {
        ReadOnlySpan<char> header = context.Request.Headers.Authorization.ToString();
        return
            header.Length > SchemeName.Length
            && header[SchemeName.Length] == ' '
            && header.StartsWith(SchemeName, StringComparison.OrdinalIgnoreCase)
            ? header[(SchemeName.Length + 1)..].Trim(' ')
            : context.GetEndpoint()?.Metadata.GetMetadata<OtherKeyPlace>()?.Find(context.Request);
    }

    protected override Task<AuthenticateResult> HandleAuthenticateAsync()
    {
        ReadOnlySpan<char> key = CredentialOf(Context);
        return key.IsEmpty ? s_nothing : keys?.Content.FindKey(key)?.Accepted ?? s_refused;
    }

    protected override Task HandleChallengeAsync(AuthenticationProperties properties)
    {
        bool isRefused = Request.Headers.ContainsKey(HeaderNames.Authorization);
        Response.Headers.WWWAuthenticate = isRefused ? $"{SchemeName} error=\"invalid_token\"" : SchemeName;
        string detail = isRefused ? "The key or token is unknown, wrong, or has expired." : ProblemKind.Unauthenticated.Example;
        return new ProblemResult(ProblemKind.Unauthenticated, detail).ExecuteAsync(Context);
    }
}
