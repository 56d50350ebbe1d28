using System.Reflection;
using LockService.Api.Problems;
using LockService.Contracts.Queues;
using LockService.Recipes.Queues;
using Microsoft.AspNetCore.Http.Metadata;

namespace LockService.Api.Queues;

/// <summary>The errors specific to queues.</summary>
internal static class QueueProblems
{
    internal static readonly ProblemKind Full = new(
        QueueErrorCodes.Full,
        409,
        "The queue is full",
        new QueueFullException("emails", 100_000).Message
    )
    {
        RetryAfter = TimeSpan.FromSeconds(1),
    };

    internal static readonly ProblemKind MessageNotFound = new(
        QueueErrorCodes.MessageNotFound,
        404,
        "The message was not found",
        "The message does not exist in the queue 'emails'. It may have been acknowledged or deleted."
    );

    internal static readonly ProblemKind MessageLeased = new(
        QueueErrorCodes.MessageLeased,
        409,
        "The message is leased",
        "The message is leased to a consumer and was not changed. To delete it anyway, use force=true."
    );

    internal static ResourceNotFound NotFound(string name) => new($"The queue '{name}' does not exist. The first enqueue creates it.");
}

/// <summary>404: the queue or the message does not exist.</summary>
internal sealed class MessageNotFound(string queue)
    : ProblemResult(
        QueueProblems.MessageNotFound,
        $"The message does not exist in the queue '{queue}'. It may have been acknowledged or deleted."
    ),
        IEndpointMetadataProvider
{
    public static void PopulateMetadata(MethodInfo method, EndpointBuilder builder) =>
        builder.Metadata.Add(new ProblemMetadata(QueueProblems.MessageNotFound));
}

/// <summary>409: the message is leased to a consumer.</summary>
internal sealed class MessageLeased()
    : ProblemResult(QueueProblems.MessageLeased, QueueProblems.MessageLeased.Example),
        IEndpointMetadataProvider
{
    public static void PopulateMetadata(MethodInfo method, EndpointBuilder builder) =>
        builder.Metadata.Add(new ProblemMetadata(QueueProblems.MessageLeased));
}
