using System.Reflection;
using LockService.Simulation.Scenarios;

namespace LockService.Recipes.Tests;

/// <summary>Walks the references of an object, for tests of memory leaks.</summary>
internal static class Reachable
{
    private static readonly Assembly[] s_others = [typeof(Reachable).Assembly, typeof(VirtualCluster).Assembly];

    /// <summary>All objects of a type that are reachable from an object.</summary>
    internal static HashSet<T> From<T>(object root)
    {
        var seen = new HashSet<object>(ReferenceEqualityComparer.Instance);
        var left = new Stack<object>([root]);
        while (left.TryPop(out object? next))
        {
            // Skip the test's own objects: through the virtual clock they lead to the server, which holds every path.
            if (
                next is Pointer or MemberInfo or Module or Assembly or Thread
                || s_others.Contains(next.GetType().Assembly)
                || !seen.Add(next)
                || next is string
            )
            {
                continue;
            }

            IEnumerable<object?> parts = next is Array array
                ? array.GetType().GetElementType()!.IsPrimitive
                    ? []
                    : array.Cast<object?>()
                : FieldsOf(next.GetType()).Select(field => field.GetValue(next));
            foreach (object part in parts.OfType<object>())
            {
                left.Push(part);
            }
        }

        return [.. seen.OfType<T>()];
    }

    private static IEnumerable<FieldInfo> FieldsOf(Type? type)
    {
        for (; type is { IsPrimitive: false }; type = type.BaseType)
        {
            foreach (
                FieldInfo field in type.GetFields(
                    BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly
                )
            )
            {
                yield return field;
            }
        }
    }
}
