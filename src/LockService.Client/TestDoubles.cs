using System.Runtime.CompilerServices;

namespace LockService.Client;

/// <summary>Supports the clients and handles that an application's tests create without a service.</summary>
internal static class TestDoubles
{
    /// <summary>Creates the exception of a member that needs the service.</summary>
    internal static NotSupportedException NotOverridden(object testDouble, [CallerMemberName] string member = "") =>
        new(
            $"This {testDouble.GetType().Name} is a test double without a service, and does not implement {member}. "
                + "Override or set up that member, in the overload that your code calls."
        );
}
