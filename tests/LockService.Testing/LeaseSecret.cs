using Xunit;

namespace LockService.Testing;

/// <summary>
/// Finds leaked lease ids. A search for a whole id would miss the likeliest leak: the path of the lease's znode has the id's random part
/// and the resource's name in the opposite order.
/// </summary>
public static class LeaseSecret
{
    /// <summary>Returns 16 of the random characters in the id of a lease on a resource or on a message.</summary>
    public static string Of(string leaseId) => leaseId.AsSpan(1, 16).ToString();

    /// <summary>Fails if the text contains the secret part of the lease id.</summary>
    public static void AssertAbsent(string leaseId, string text) =>
        Assert.DoesNotContain(Of(leaseId), text, StringComparison.OrdinalIgnoreCase);
}
