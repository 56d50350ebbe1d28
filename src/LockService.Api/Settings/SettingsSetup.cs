using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime;
using LockService.Store;
using Microsoft.Extensions.Options;

namespace LockService.Api.Settings;

/// <summary>
/// Registers the options classes. To add a setting, add a property to one of them and a row to docs/reference/settings.md. Its range goes in a
/// <c>[Range]</c> attribute, and any other rule in the class's <c>Validate</c> method.
/// </summary>
internal static class SettingsSetup
{
    /// <summary>Every setting of the service. <see cref="AddSettings"/> registers the same classes.</summary>
    internal static IReadOnlyList<PropertyInfo> Properties { get; } =
    [
        .. typeof(StoreOptions).GetProperties(),
        .. typeof(ZooKeeperSecurityOptions).GetProperties(),
        .. typeof(AccessOptions).GetProperties(),
        .. typeof(GuardOptions).GetProperties(),
        .. typeof(QuotaOptions).GetProperties(),
        .. typeof(FeatureOptions).GetProperties(),
        .. typeof(ServerOptions).GetProperties(),
    ];

    /// <param name="args">The command line, which is checked for arguments that the framework would ignore.</param>
    internal static IServiceCollection AddSettings(this IServiceCollection services, string[] args)
    {
        services.AddBoundOptions<StoreOptions>();
        services.AddBoundOptions<ZooKeeperSecurityOptions>();
        services.AddBoundOptions<AccessOptions>();
        services.AddBoundOptions<GuardOptions>();
        services.AddBoundOptions<QuotaOptions>();
        services.AddBoundOptions<FeatureOptions>();
        services.AddBoundOptions<ServerOptions>();
        services.AddSingleton<IValidateOptions<ServerOptions>>(provider => new ConfigurationValidator(
            provider.GetRequiredService<IConfiguration>(),
            args
        ));

        // RuntimeFeature cannot tell the builds apart, because the project turns dynamic code off in both.
        bool isNative = JitInfo.GetCompiledMethodCount() == 0;
        services.AddSingleton(provider => new ConnectionLimits(provider.GetOptions<ServerOptions>(), OpenFileLimit.Raise(), isNative));

        // Only the quotas follow configuration changes.
        return services.AddSingleton<IOptionsChangeTokenSource<QuotaOptions>, ConfigurationChangeTokenSource<QuotaOptions>>();
    }

    /// <summary>
    /// Runs the <c>ValidateOnStart</c> checks now. The host would run them only after the middleware and the hosted services have been
    /// constructed, and the first of those to read invalid options would report only the errors of that one class.
    /// </summary>
    /// <exception cref="OptionsValidationException">One options class is invalid.</exception>
    /// <exception cref="AggregateException">Several are invalid.</exception>
    internal static void ValidateSettings(this IServiceProvider services) =>
        // Every validator is synchronous, so this does not block.
        services.GetRequiredService<IAsyncStartupValidator>().ValidateAsync().GetAwaiter().GetResult();

    internal static T GetOptions<[DynamicallyAccessedMembers(SettingsBinder.Members)] T>(this IServiceProvider services)
        where T : class => services.GetRequiredService<IOptions<T>>().Value;

    /// <summary>Combines the settings that the recipes need.</summary>
    internal static CoordinationOptions GetCoordinationOptions(this IServiceProvider services)
    {
        CoordinationOptions options = services.GetOptions<StoreOptions>().ToCoordinationOptions();
        options = services.GetOptions<ZooKeeperSecurityOptions>().ApplyTo(options);
        options = services.GetRequiredService<IOptionsMonitor<QuotaOptions>>().CurrentValue.ApplyTo(options);
        return options with { MaxWaiters = services.GetRequiredService<ConnectionLimits>().MaxWaiters };
    }

    private static void AddBoundOptions<[DynamicallyAccessedMembers(SettingsBinder.Members)] T>(this IServiceCollection services)
        where T : class, new()
    {
        services
            .AddOptions<T>()
            .Configure<IConfiguration>((options, configuration) => SettingsBinder.Bind(configuration, options))
            .ValidateOnStart();
        services.AddSingleton<IValidateOptions<T>, SettingsValidator<T>>();
    }

    private sealed class SettingsValidator<[DynamicallyAccessedMembers(SettingsBinder.Members)] T>(
        IConfiguration configuration,
        IServiceProvider services
    ) : IValidateOptions<T>
        where T : class
    {
        public ValidateOptionsResult Validate(string? name, T options) =>
            ResultOf([.. SettingsBinder.FindErrors(configuration, options, services)]);
    }

    /// <summary>The checks that belong to no single options class: unknown settings, listen addresses and the settings file.</summary>
    private sealed class ConfigurationValidator(IConfiguration configuration, string[] args) : IValidateOptions<ServerOptions>
    {
        public ValidateOptionsResult Validate(string? name, ServerOptions options) =>
            ResultOf([
                .. UnknownSettings.InConfiguration(configuration),
                .. UnknownSettings.InCommandLine(args),
                .. SettingsFile.FindErrors(options.SettingsFile),
                .. ListenAddresses.FindErrors(configuration, SettingsBinder.Bind(configuration, new AccessOptions())),
            ]);
    }

    private static ValidateOptionsResult ResultOf(string[] errors) =>
        errors.Length == 0 ? ValidateOptionsResult.Success : ValidateOptionsResult.Fail(errors);
}
