using System.Reflection;
using System.Runtime.Loader;
using Microsoft.AspNetCore.Builder;

namespace LockService.TestHost;

/// <summary>
/// Loads the service and its dependencies from this assembly's resources, so that the application under test keeps its own versions of
/// Swashbuckle, OpenTelemetry and the others. Only .NET and ASP.NET Core are shared. All hosts use one context, so code is compiled once.
/// </summary>
internal sealed class ServerLoadContext() : AssemblyLoadContext("LockService")
{
    private static readonly ServerLoadContext s_instance = new();

    /// <summary>Builds an instance of the service, without starting it.</summary>
    internal static WebApplication BuildServer(IReadOnlyDictionary<string, string?> settings)
    {
        Assembly server = s_instance.LoadFromAssemblyName(new AssemblyName("LockService.Api"));
        MethodInfo build = server.GetType("LockService.Api.TestHostEntryPoint", throwOnError: true)!.GetMethod("Build")!;
        return build.CreateDelegate<Func<IReadOnlyDictionary<string, string?>, WebApplication>>()(settings);
    }

    protected override Assembly? Load(AssemblyName assemblyName)
    {
        Assembly host = typeof(ServerLoadContext).Assembly;
        using Stream? embedded = host.GetManifestResourceStream($"server/{assemblyName.Name}.dll");
        if (embedded is not null)
        {
            return LoadFromStream(embedded);
        }

        bool isTranslation = !string.IsNullOrEmpty(assemblyName.CultureName);
        if (isTranslation)
        {
            return null;
        }

        // Without the version, because OpenTelemetry lifts the service's reference to DiagnosticSource above the framework's. A private
        // copy is no alternative: the service and ASP.NET Core exchange that assembly's types.
        return GetLoadContext(host)!.LoadFromAssemblyName(new AssemblyName(assemblyName.Name!));
    }
}
