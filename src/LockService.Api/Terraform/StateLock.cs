using System.Reflection;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using LockService.Api.Problems;
using LockService.Api.Requests;
using LockService.Contracts;
using LockService.Recipes;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.OpenApi;

namespace LockService.Api.Terraform;

/// <summary>What Terraform says of a lock that it takes or gives back. Up to version 1.11 it says nothing of one that it is forced to end.</summary>
/// <param name="State">The state, as the path names it.</param>
/// <param name="Texts">All that it says, under its own names.</param>
/// <param name="Key">Under which key the request may be repeated: the ID, unless it has another one. Null only if it says nothing.</param>
internal readonly record struct StateLock(string State, IReadOnlyDictionary<string, string> Texts, KeyedRequest? Key)
{
    /// <summary>What identifies the lock. All see it who cannot get it.</summary>
    internal const string IdMember = "ID";

    internal const string LockMethod = "LOCK";
    internal const string UnlockMethod = "UNLOCK";

    private const string WhoMember = "Who";
    private const string OperationMember = "Operation";
    private const string Body = "body";

    private static readonly ProblemResult s_tooLarge = new(
        ProblemKind.TooLarge,
        $"The body has more than {AcquireRequest.MaxMetadataBytes / 1024} KiB."
    );

    internal string? Id => Texts.GetValueOrDefault(IdMember);

    /// <summary>Null if it does not say.</summary>
    internal string? Who => Texts.GetValueOrDefault(WhoMember) is { Length: > 0 } who ? who : null;

    public static async ValueTask<StateLock> BindAsync(HttpContext context)
    {
        var errors = new RequestErrors();
        string state = NameInPath.Read(context, errors);
        byte[] body = await BodyBytes.CopyAsync(context.Request, AcquireRequest.MaxMetadataBytes, s_tooLarge, context.RequestAborted);
        bool isForced = body.Length == 0 && context.Request.Method == UnlockMethod;
        IReadOnlyDictionary<string, string> texts = isForced ? new Dictionary<string, string>() : Parse(body, errors);
        if (!errors.None)
        {
            throw new ProblemException(new InvalidRequest(errors));
        }

        // The ID alone tells which request it is: a forced unlock has it, and is otherwise empty.
        string? id = texts.GetValueOrDefault(IdMember);
        using var digest = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        digest.AppendData(Encoding.UTF8.GetBytes(id ?? ""));
        return new StateLock(state, texts, IdempotencyKey.Read(context, digest, otherwise: id));
    }

    /// <summary>The lock in Terraform's words. Of one that Terraform did not take its owner is all that can identify it.</summary>
    internal static StateLockedProblem Describe(LockHolder holder) =>
        new()
        {
            Id = holder.Metadata.GetValueOrDefault(IdMember, holder.Owner),
            Who = holder.Owner,
            Operation = holder.Metadata.GetValueOrDefault(OperationMember),
            Created = holder.AcquiredAt,
        };

    private static IReadOnlyDictionary<string, string> Parse(byte[] body, RequestErrors errors)
    {
        try
        {
            IReadOnlyDictionary<string, string> texts = JsonSerializer.Deserialize(
                body,
                ContractJson.Of<IReadOnlyDictionary<string, string>>()
            ) ?? throw new JsonException();
            errors.RequireMetadata(Body, texts, AcquireRequest.MaxMetadataBytes);
            errors.RequireText(IdMember, texts.GetValueOrDefault(IdMember) ?? "", AcquireRequest.MaxOwnerLength);
            if (texts.GetValueOrDefault(WhoMember) is { Length: > 0 } who)
            {
                errors.RequireText(WhoMember, who, AcquireRequest.MaxOwnerLength);
            }

            return texts;
        }
        catch (JsonException)
        {
            errors.Add(Body, "must be a JSON object of texts, as Terraform sends it.");
            return new Dictionary<string, string>();
        }
    }
}

/// <summary>By which lock a write is allowed.</summary>
/// <param name="Id">What Terraform calls the lock; null if the caller has taken none.</param>
internal readonly record struct LockIdInQuery(string? Id) : IEndpointParameterMetadataProvider
{
    public static ValueTask<LockIdInQuery> BindAsync(HttpContext context)
    {
        var errors = new RequestErrors();
        string? id = PageQuery.ReadOne(context.Request.Query, StateLock.IdMember, errors);
        if (id is not null)
        {
            errors.RequireText(StateLock.IdMember, id, AcquireRequest.MaxOwnerLength);
        }

        return errors.None ? new(new LockIdInQuery(id)) : throw new ProblemException(new InvalidRequest(errors));
    }

    public static void PopulateMetadata(ParameterInfo parameter, EndpointBuilder builder) =>
        builder.Metadata.Add(
            new ParameterMetadata(
                ParameterLocation.Query,
                StateLock.IdMember,
                "The ID of a lock that Terraform has taken.",
                new()
                {
                    Type = JsonSchemaType.String,
                    MinLength = 1,
                    MaxLength = AcquireRequest.MaxOwnerLength,
                    Pattern = LeaseIds.Pattern,
                }
            )
        );
}
