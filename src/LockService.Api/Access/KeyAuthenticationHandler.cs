using System.Text.Encodings.Web;
using LockService.Api.Principals;
using LockService.Api.Problems;
using Microsoft.AspNetCore.Authentication;
using Microsoft.Extensions.Options;
using Microsoft.Net.Http.Headers;

namespace LockService.Api.Access;

/// <summary>
/// Authenticates API keys, forwards tokens and certificates to their handlers, and writes the 401 or 503 response for all schemes.
/// </summary>
internal sealed class KeyAuthenticationHandler(
    IOptionsMonitor<AuthenticationSchemeOptions> options,
    ILoggerFactory log,
    UrlEncoder encoder,
    CredentialFiles files
) : AuthenticationHandler<AuthenticationSchemeOptions>(options, log, encoder)
{
    /// <summary>The name of this handler and of the scheme in the Authorization header.</summary>
    internal const string SchemeName = Credential.SchemeName;

    private static readonly Task<AuthenticateResult> s_nothing = Task.FromResult(AuthenticateResult.NoResult());

    /// <summary>Returns the bearer credential. Empty if there is none.</summary>
    internal static ReadOnlySpan<char> CredentialOf(HttpContext context)
    {
        ReadOnlySpan<char> header = context.Request.Headers.Authorization.ToString();
        return
            header.Length > SchemeName.Length
            && header[SchemeName.Length] == ' '
            && header.StartsWith(SchemeName, StringComparison.OrdinalIgnoreCase)
            ? header[(SchemeName.Length + 1)..].Trim(' ')
            : [];
    }

    /// <summary>Sets the challenge header, and returns the 401 response for a rejected credential.</summary>
    internal static ProblemResult InvalidCredential(HttpResponse response)
    {
        response.Headers.WWWAuthenticate = $"{SchemeName} error=\"invalid_token\"";
        return new ProblemResult(
            ProblemKind.Unauthenticated,
            "The key, token or certificate is unknown, wrong, or has expired. The service's audit log gives the reason."
        );
    }

    protected override Task<AuthenticateResult> HandleAuthenticateAsync()
    {
        ReadOnlySpan<char> key = CredentialOf(Context);
        if (key.IsEmpty)
        {
            if (Request.Headers.ContainsKey(HeaderNames.Authorization))
            {
                return Reject("The Authorization header has no bearer credential.");
            }

            return s_nothing;
        }

        if (files.Principals is not { } principals)
        {
            return Reject("The credential does not have the form of a token.");
        }

        if (principals.FindKey(key) is not { } found)
        {
            return Reject(principals.DescribeRejection(key));
        }

        return Task.FromResult(AuthenticateResult.Success(new AuthenticationTicket(found.User, SchemeName)));
    }

    protected override Task HandleChallengeAsync(AuthenticationProperties properties)
    {
        CredentialRejection? rejection = Context.Features.Get<CredentialRejection>();
        if (rejection is null)
        {
            Context.Features.Set(new CredentialRejection("The request has no credential."));
            Response.Headers.WWWAuthenticate = SchemeName;
            return new ProblemResult(ProblemKind.Unauthenticated, ProblemKind.Unauthenticated.Example).ExecuteAsync(Context);
        }

        if (rejection.IsUndecided)
        {
            return new ProblemResult(ProblemKind.AuthenticationUnavailable, ProblemKind.AuthenticationUnavailable.Example).ExecuteAsync(
                Context
            );
        }

        return InvalidCredential(Response).ExecuteAsync(Context);
    }

    private Task<AuthenticateResult> Reject(string reason) => Task.FromResult(CredentialRejection.Fail(Context, reason));
}
