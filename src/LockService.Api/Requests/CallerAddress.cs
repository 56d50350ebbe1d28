namespace LockService.Api.Requests;

/// <summary>Where a request comes from: the owner of what it takes, if the caller names none.</summary>
internal static class CallerAddress
{
    /// <summary>Who makes a request: the principal, or the address of a caller without a name.</summary>
    internal static string NameOf(HttpContext context) => context.Principal ?? Of(context);

    internal static string Of(HttpContext context) =>
        context.Connection.RemoteIpAddress switch
        {
            null => "unknown",
            { IsIPv4MappedToIPv6: true } mapped => mapped.MapToIPv4().ToString(),
            var address => address.ToString(),
        };
}
