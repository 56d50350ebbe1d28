using LockService.Api.Requests;
using LockService.Recipes;
using LockService.Recipes.Preview;
using Microsoft.Extensions.Hosting.Systemd;

namespace LockService.Api.Hosting;

/// <summary>Registers the recipes, and the hosted services that watch the store and stop it.</summary>
internal static class CoordinationSetup
{
    internal static void AddCoordination(this WebApplicationBuilder builder)
    {
        builder.Services.AddSingleton<ProblemMapper>();
        builder.Services.AddSingleton<CoordinationHost>();
        builder.Services.AddRecipes(
            services => services.GetRequiredService<CoordinationHost>().Coordination,
            PreviewRegistration.AddPreview
        );
        builder.Services.AddHostedService(services => services.GetRequiredService<CoordinationHost>());
        builder.Services.AddHostedService(ZooKeeperWarnings.Create);
        builder.Services.AddSingleton<ISystemdNotifier, SystemdNotifier>();
        if (SystemdWatchdog.Timeout is not null)
        {
            builder.Services.AddHostedService<SystemdWatchdog>();
        }

        builder.Services.AddHostedService<GracefulShutdown>();
        builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = GracefulShutdown.RequestDeadline);
    }
}
