using System.Text.Encodings.Web;
using LockService.Api.Problems;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authorization;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace LockService.Api.Access;

/// <summary>Has the framework ask callers who they are, and ask <see cref="AccessCheck"/> what they may do.</summary>
internal static class AccessSetup
{
    internal static void AddAccess(this WebApplicationBuilder builder, AccessOptions options)
    {
        builder.Services.AddSingleton<ResourceKinds>();
        if (!options.IsOn)
        {
            return;
        }

        // Not AddAuthentication, which makes keys for cookies and keeps them in a file.
        builder.Services.AddAuthenticationCore(authentication => authentication.DefaultScheme = KeyAuthentication.SchemeName);
        builder.Services.TryAddSingleton(UrlEncoder.Default);
        var authentication = new AuthenticationBuilder(builder.Services);
        authentication.AddScheme<AuthenticationSchemeOptions, KeyAuthentication>(KeyAuthentication.SchemeName, keys =>
        {
            keys.ForwardDefaultSelector = context => SchemeOf(context, options);
            keys.ForwardChallenge = KeyAuthentication.SchemeName;
            keys.ForwardForbid = KeyAuthentication.SchemeName;
        });
        if (options.KeyFile is { } file)
        {
            builder.Services.AddReloadedFile<KeyRing>(file, KeyRing.Read);
        }

        if (options.Tokens is { } tokens)
        {
            authentication.AddTokens(tokens);
        }

        if (options.ClientAuthorityFile is { } authority)
        {
            authentication.AddCertificates(authority);
        }

        builder
            .Services.AddAuthorizationBuilder()
            .SetFallbackPolicy(
                new AuthorizationPolicyBuilder()
                    .RequireAssertion(asked => AccessCheck.Admits((HttpContext)asked.Resource!, options))
                    .Build()
            );
    }

    /// <summary>Finds out who asks, and refuses nobody: what comes next counts what callers send, whoever they are.</summary>
    internal static void UseIdentities(this WebApplication app, AccessOptions options)
    {
        if (!options.IsOn)
        {
            return;
        }

        // Unless these say that they are there, the framework puts both in front of everything.
        IDictionary<string, object?> properties = ((IApplicationBuilder)app).Properties;
        properties["__AuthenticationMiddlewareSet"] = true;
        properties["__AuthorizationMiddlewareSet"] = true;
        ReloadedFile<KeyRing>? keys = app.Services.GetService<ReloadedFile<KeyRing>>();
        app.UseWhen(context => !IsKnownByKey(context, keys), others => others.UseAuthentication());
    }

    /// <summary>Between routing and the endpoints: whoever is refused does not get further.</summary>
    internal static void UsePermissions(this WebApplication app, AccessOptions options)
    {
        if (!options.IsOn)
        {
            return;
        }

        app.UseWhen(context => !AccessCheck.Admits(context, options), strangers => strangers.UseAuthorization());
        app.Use(
            (context, next) =>
                context.Caller is { } caller && context.GetEndpoint()?.Metadata.GetMetadata<MayWait>() is not null
                    ? EndWithPermissionAsync(context, next, caller.Ended)
                    : next(context)
        );
    }

    /// <summary>Has a file read again and again while the service runs.</summary>
    /// <param name="services">The services.</param>
    /// <param name="path">The file.</param>
    /// <param name="read">See <see cref="ReloadedFile{T}"/>.</param>
    /// <param name="key">Tells it apart if there are several with such content.</param>
    internal static void AddReloadedFile<T>(
        this IServiceCollection services,
        string path,
        Func<byte[], T?, TimeProvider, T> read,
        string? key = null
    )
        where T : class
    {
        services.AddKeyedSingleton(key, (provider, _) =>
            new ReloadedFile<T>(
                path,
                read,
                provider.GetRequiredService<TimeProvider>(),
                provider.GetRequiredService<ILogger<ReloadedFile<T>>>()
            )
        );
        services.AddSingleton<IHostedService>(provider => provider.GetRequiredKeyedService<ReloadedFile<T>>(key));
    }

    /// <summary>Most requests come with a key that is in order. The framework's way through handlers, which all others go, takes longer.</summary>
    private static bool IsKnownByKey(HttpContext context, ReloadedFile<KeyRing>? keys)
    {
        if (keys?.Content.FindKey(KeyAuthentication.CredentialOf(context)) is not { } credential)
        {
            return false;
        }

        context.User = credential.User;
        return true;
    }

    /// <summary>Whose handler looks at the request; null for that of keys. A token has two dots, a key one.</summary>
    private static string? SchemeOf(HttpContext context, AccessOptions options)
    {
        ReadOnlySpan<char> credential = KeyAuthentication.CredentialOf(context);
        return credential.IsEmpty
            ? options.ClientAuthorityFile is not null && context.Connection.ClientCertificate is not null
                ? CertificateAuthentication.SchemeName
                : null
            : options.Tokens is not null && credential.Count('.') == 2
                ? TokenAuthentication.SchemeName
                : null;
    }

    /// <summary>Disconnects callers that still wait or follow events when their permission has ended. They come again, and are told why.</summary>
    private static async Task EndWithPermissionAsync(HttpContext context, RequestDelegate next, CancellationToken ended)
    {
        using CancellationTokenRegistration registration = ended.UnsafeRegister(static request => ((HttpContext)request!).Abort(), context);
        await next(context);
    }
}
