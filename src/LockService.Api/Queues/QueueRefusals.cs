using System.Reflection;
using LockService.Api.Problems;
using LockService.Contracts;
using Microsoft.AspNetCore.Http.Metadata;

namespace LockService.Api.Queues;

/// <summary>The problems that only queues have.</summary>
internal static class QueueProblems
{
    internal static readonly ProblemKind Full = new(
        QueueErrorCodes.Full,
        409,
        "The queue is full",
        "The queue 'mails' is full: it may have 100000 messages."
    )
    {
        RetryAfter = TimeSpan.FromSeconds(1),
    };

    internal static readonly ProblemKind MessageNotFound = new(
        QueueErrorCodes.MessageNotFound,
        404,
        "There is no such message",
        "The queue 'mails' has no such message, or not any more."
    );

    internal static readonly ProblemKind MessageLeased = new(
        QueueErrorCodes.MessageLeased,
        409,
        "A consumer has the message",
        "A consumer has the message; it stays as it is. To remove it all the same, ask with force=true."
    );
}

/// <summary>404: the queue, or the message, does not exist.</summary>
internal sealed class MessageNotFound(string queue)
    : ProblemResult(QueueProblems.MessageNotFound, $"The queue '{queue}' has no such message, or not any more."),
        IEndpointMetadataProvider
{
    public static void PopulateMetadata(MethodInfo method, EndpointBuilder builder) =>
        builder.Metadata.Add(new ProblemMetadata(QueueProblems.MessageNotFound));
}

/// <summary>409: a consumer has the message.</summary>
internal sealed class MessageLeased()
    : ProblemResult(QueueProblems.MessageLeased, QueueProblems.MessageLeased.Example),
        IEndpointMetadataProvider
{
    public static void PopulateMetadata(MethodInfo method, EndpointBuilder builder) =>
        builder.Metadata.Add(new ProblemMetadata(QueueProblems.MessageLeased));
}

/// <summary>412: the queue's settings are not as the request's headers ask for.</summary>
internal sealed class QueueChanged(string name)
    : ProblemResult(ProblemKind.PreconditionFailed, $"The queue '{name}' is not set as If-Match or If-None-Match asks; it stays as it is.");

/// <summary>404: the queue does not exist.</summary>
internal sealed class QueueNotFound(string name)
    : ProblemResult(ProblemKind.NotFound, $"There is no queue '{name}'; the first message creates it."),
        IEndpointMetadataProvider
{
    public static void PopulateMetadata(MethodInfo method, EndpointBuilder builder) =>
        builder.Metadata.Add(new ProblemMetadata(ProblemKind.NotFound));
}
