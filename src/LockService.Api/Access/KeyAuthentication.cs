using System.Text.Encodings.Web;
using LockService.Api.Problems;
using Microsoft.AspNetCore.Authentication;
using Microsoft.Extensions.Options;
using Microsoft.Net.Http.Headers;

namespace LockService.Api.Access;

/// <summary>
/// Authenticates API keys, forwards tokens and certificates to the framework's handlers, and writes the 401 response for all schemes.
/// </summary>
internal sealed class KeyAuthentication(
    IOptionsMonitor<AuthenticationSchemeOptions> options,
    ILoggerFactory log,
    UrlEncoder encoder,
    CredentialFiles files
) : AuthenticationHandler<AuthenticationSchemeOptions>(options, log, encoder)
{
    /// <summary>The name of this handler and of the scheme in the Authorization header.</summary>
    internal const string SchemeName = "Bearer";

    private static readonly Task<AuthenticateResult> s_nothing = Task.FromResult(AuthenticateResult.NoResult());
    private static readonly Task<AuthenticateResult> s_rejected = Task.FromResult(
        AuthenticateResult.Fail("The key is unknown, wrong, or has expired.")
    );

    /// <summary>Returns the bearer credential, or the key from the endpoint's alternative location. Empty if there is none.</summary>
    internal static ReadOnlySpan<char> CredentialOf(HttpContext context)
    {
        ReadOnlySpan<char> header = context.Request.Headers.Authorization.ToString();
        return
            header.Length > SchemeName.Length
            && header[SchemeName.Length] == ' '
            && header.StartsWith(SchemeName, StringComparison.OrdinalIgnoreCase)
            ? header[(SchemeName.Length + 1)..].Trim(' ')
            : context.GetEndpoint()?.Metadata.GetMetadata<AlternativeKeyLocation>()?.Find(context.Request);
    }

    protected override Task<AuthenticateResult> HandleAuthenticateAsync()
    {
        ReadOnlySpan<char> key = CredentialOf(Context);
        return key.IsEmpty ? s_nothing : files.Principals?.FindKey(key)?.Accepted ?? s_rejected;
    }

    protected override Task HandleChallengeAsync(AuthenticationProperties properties)
    {
        bool isRejected = Request.Headers.ContainsKey(HeaderNames.Authorization);
        Response.Headers.WWWAuthenticate = isRejected ? $"{SchemeName} error=\"invalid_token\"" : SchemeName;
        string detail = isRejected ? "The key or token is unknown, wrong, or has expired." : ProblemKind.Unauthenticated.Example;
        return new ProblemResult(ProblemKind.Unauthenticated, detail).ExecuteAsync(Context);
    }
}
