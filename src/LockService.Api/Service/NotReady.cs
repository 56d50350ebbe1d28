using System.Reflection;
using LockService.Api.Problems;
using Microsoft.AspNetCore.Http.Metadata;

namespace LockService.Api.Service;

/// <summary>503: the instance cannot serve now.</summary>
internal sealed class NotReady : ProblemResult, IEndpointMetadataProvider
{
    internal NotReady(bool draining)
        : base(
            draining ? ProblemKind.Draining : ProblemKind.StoreUnavailable,
            draining ? "This instance is shutting down." : "There is no live ZooKeeper session."
        ) { }

    public static void PopulateMetadata(MethodInfo method, EndpointBuilder builder)
    {
        builder.Metadata.Add(new ProblemMetadata(ProblemKind.StoreUnavailable));
        builder.Metadata.Add(new ProblemMetadata(ProblemKind.Draining));
    }
}
