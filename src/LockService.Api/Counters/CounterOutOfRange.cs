using System.Reflection;
using LockService.Api.Http;
using LockService.Api.Problems;
using LockService.Contracts.Counters;
using LockService.Recipes.Counters;
using Microsoft.AspNetCore.Http.Metadata;

namespace LockService.Api.Counters;

/// <summary>409: the counter is, or would be, outside the requested range or the range of a 64-bit integer.</summary>
internal sealed class CounterOutOfRange(string sentence, long value, TimeSpan? expiresIn)
    : ProblemResult(
        CounterProblems.OutOfRange,
        sentence,
        new CounterOutOfRangeProblem { Value = value, ExpiresInMs = expiresIn?.ToMilliseconds() }
    ),
        IEndpointMetadataProvider
{
    /// <summary>The error for a rejected increment.</summary>
    internal static CounterOutOfRange WhenChanged(string name, IncrementOptions increment, long value, TimeSpan? expiresIn)
    {
        string detail = $"The result would be out of range. The counter '{name}' remains at {value}.";

        // A client that sends a TTL expects the quota to reset. At its initial value, the counter may not exist, and a reset cannot help.
        if (increment.Ttl is not null && expiresIn is null && value != increment.Initial)
        {
            detail +=
                " This counter never expires, because it has no TTL and a rejected increment does not set one."
                + $" To reset it, PUT the value {increment.Initial} or delete the counter.";
        }

        return new(detail, value, expiresIn);
    }

    /// <summary>The error for a read whose range condition was not met in time.</summary>
    internal static CounterOutOfRange WhenRead(string name, long value, TimeSpan? expiresIn) =>
        new($"The counter '{name}' is {value}, which is outside the requested range.", value, expiresIn)
        {
            RetryAfter = TimeSpan.FromSeconds(1),
        };

    public static void PopulateMetadata(MethodInfo method, EndpointBuilder builder) =>
        builder.Metadata.Add(new ProblemMetadata(CounterProblems.OutOfRange));
}
