using System.Reflection;
using System.Text.Json;

namespace LockService.Simulation.Scenarios;

/// <summary>A test lambda, serialized so that the worker process can call it.</summary>
/// <param name="Type">The compiler-generated closure class.</param>
/// <param name="Method">The lambda's method in that class.</param>
/// <param name="Variables">The captured variables.</param>
internal sealed record Script(string Type, string Method, JsonElement Variables)
{
    private static readonly JsonSerializerOptions s_fields = new() { IncludeFields = true };

    /// <summary>The name of the enclosing test, which the compiler puts in angle brackets at the start of the lambda's name.</summary>
    internal string Test => Method[1..Method.IndexOf('>', StringComparison.Ordinal)];

    internal static Script Of(Func<VirtualCluster, Task> scenario)
    {
        Type type = scenario.Target!.GetType();
        return new Script(type.FullName!, scenario.Method.Name, JsonSerializer.SerializeToElement(scenario.Target, type, s_fields));
    }

    /// <summary>Recreates the lambda from the given test assembly.</summary>
    internal Func<VirtualCluster, Task> In(Assembly tests)
    {
        Type type = tests.GetType(Type, throwOnError: true)!;
        return type.GetMethod(Method, BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)!
            .CreateDelegate<Func<VirtualCluster, Task>>(Variables.Deserialize(type, s_fields));
    }
}
