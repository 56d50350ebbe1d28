using LockService.Api.Access;

namespace LockService.Api.Connections;

/// <summary>The client's IP address, which is also the default owner of its leases.</summary>
internal static class CallerAddress
{
    /// <summary>Identifies the client: its principal, or its IP address if it is not authenticated.</summary>
    internal static string NameOf(HttpContext context) => context.Principal ?? Of(context);

    internal static string Of(HttpContext context) =>
        context.Connection.RemoteIpAddress switch
        {
            null => "unknown",
            { IsIPv4MappedToIPv6: true } mapped => mapped.MapToIPv4().ToString(),
            var address => address.ToString(),
        };
}
