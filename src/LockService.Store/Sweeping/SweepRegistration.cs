using Microsoft.Extensions.DependencyInjection;

namespace LockService.Store.Sweeping;

/// <summary>Lets a feature register its sweeps together with its components.</summary>
internal static class SweepRegistration
{
    /// <summary>Registers a method of a component as a sweep.</summary>
    internal static void AddSweep<T>(this IServiceCollection services, string what, Func<T, Func<CancellationToken, Task>> method)
        where T : notnull =>
        services.AddSingleton<SweepSetup>(provider => sweeps => sweeps.Add(what, method(provider.GetRequiredService<T>())));

    /// <summary>Registers a sweep that continues past permanent errors, and returns those errors for the log.</summary>
    internal static void AddSweep<T>(
        this IServiceCollection services,
        string what,
        Func<T, Func<CancellationToken, Task<SweepErrors>>> method
    )
        where T : notnull =>
        services.AddSingleton<SweepSetup>(provider => sweeps => sweeps.Add(what, method(provider.GetRequiredService<T>())));
}
