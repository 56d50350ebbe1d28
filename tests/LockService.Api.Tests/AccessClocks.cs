using LockService.Api.Access;
using LockService.Api.Settings;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authentication.JwtBearer;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace LockService.Api.Tests;

/// <summary>Puts a service's file reloads and credentials on virtual time. Its store and leases keep running in real time.</summary>
internal sealed class AccessClocks
{
    private readonly FakeTimeProvider _files = new();

    /// <summary>The clock by which credentials expire and long-running requests are checked.</summary>
    internal FakeTimeProvider Credentials { get; } = new(TimeProvider.System.GetUtcNow());

    /// <summary>Makes the service start to re-read its files.</summary>
    internal void ReloadFiles() => _files.Advance(TimeSpan.FromSeconds(1));

    internal void CheckLongRequests() => Credentials.Advance(TimeSpan.FromSeconds(3));

    /// <summary>Returns a time that is at least a minute ahead of both the real clock and <see cref="Credentials"/>.</summary>
    internal DateTimeOffset Soon() => new[] { TimeProvider.System.GetUtcNow(), Credentials.GetUtcNow() }.Max().AddMinutes(1);

    internal void AddTo(IServiceCollection services)
    {
        services.AddSingleton(provider => ActivatorUtilities.CreateInstance<FileReloader>(provider, _files));
        services.AddSingleton(provider => ActivatorUtilities.CreateInstance<CredentialFiles>(provider, Credentials));
        services.AddSingleton(new CredentialLifetimeMiddleware(Credentials));
        services.ConfigureAll<AuthenticationSchemeOptions>(scheme => scheme.TimeProvider = Credentials);
        services.ConfigureAll<JwtBearerOptions>(scheme => scheme.TimeProvider = Credentials);
    }
}
