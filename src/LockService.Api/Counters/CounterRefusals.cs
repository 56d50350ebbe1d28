using System.Reflection;
using LockService.Api.Problems;
using LockService.Contracts;
using Microsoft.AspNetCore.Http.Metadata;

namespace LockService.Api.Counters;

/// <summary>The problems that only counters have.</summary>
internal static class CounterProblems
{
    internal static readonly ProblemKind OutOfRange = new(
        CounterErrorCodes.OutOfRange,
        409,
        "The counter is out of range",
        "The counter 'invoices' is 1000000 and stays so: the result would be out of range."
    )
    {
        Record = typeof(CounterOutOfRangeProblem),
        ExampleMembers = """{ "value": 1000000 }""",
    };
}

/// <summary>404: the counter does not exist.</summary>
internal sealed class CounterNotFound(string name)
    : ProblemResult(ProblemKind.NotFound, $"There is no counter '{name}'; the first increment creates it."),
        IEndpointMetadataProvider
{
    public static void PopulateMetadata(MethodInfo method, EndpointBuilder builder) =>
        builder.Metadata.Add(new ProblemMetadata(ProblemKind.NotFound));
}

/// <summary>412: the counter is not in the state that the request's headers ask for.</summary>
internal sealed class CounterChanged(string name)
    : ProblemResult(ProblemKind.PreconditionFailed, $"The counter '{name}' is not as If-Match or If-None-Match asks; it stays as it is.");

/// <summary>409: the counter is, or would be, out of the bounds that the request names, or out of 64 bits.</summary>
internal sealed class CounterOutOfRange(string sentence, long value)
    : ProblemResult(CounterProblems.OutOfRange, sentence, new CounterOutOfRangeProblem { Value = value }),
        IEndpointMetadataProvider
{
    /// <summary>An increment was refused.</summary>
    internal static CounterOutOfRange WhenChanged(string name, long value) =>
        new($"The counter '{name}' is {value} and stays so: the result would be out of range.", value);

    /// <summary>The value that was waited for did not come.</summary>
    internal static CounterOutOfRange WhenRead(string name, long value) =>
        new($"The counter '{name}' is {value}, which is out of the range asked for.", value) { RetryAfter = TimeSpan.FromSeconds(1) };

    public static void PopulateMetadata(MethodInfo method, EndpointBuilder builder) =>
        builder.Metadata.Add(new ProblemMetadata(CounterProblems.OutOfRange));
}
