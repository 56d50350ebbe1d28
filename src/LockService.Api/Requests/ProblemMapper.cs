using LockService.Api.Problems;
using LockService.Api.Settings;
using LockService.Contracts;
using LockService.Recipes;
using LockService.Store;

namespace LockService.Api.Requests;

/// <summary>
/// Converts exceptions, and the framework's error responses without a body, to problem details. It also logs unexpected failures and
/// unknown outcomes.
/// </summary>
internal sealed partial class ProblemMapper(ILogger<ProblemMapper> log)
{
    internal static ProblemResult BodyTooLarge { get; } = new(ProblemKind.TooLarge, ProblemKind.TooLarge.Example);

    internal ProblemResult FromException(HttpContext context, Exception exception)
    {
        switch (exception)
        {
            case ProblemException e:
                return e.Problem;
            case var e when KindOf(context, e) is { } kind:
                return new ProblemResult(kind, e.Message);
            case StoreUnavailableException { ExceededLimit: { } limit }:
                return new ProblemResult(
                    ProblemKind.TooLarge,
                    $"Together with its names and options, the request needs a ZooKeeper transaction of more than {limit} bytes, which "
                        + "is ZooKeeper's limit (jute.maxbuffer). It was not applied. Split it into smaller requests."
                );
            case StoreUnavailableException { IsOverQuota: true }:
                return new ProblemResult(
                    ProblemKind.QuotaExceeded,
                    "A hard quota that is set in ZooKeeper is used up. The request was not applied. Delete data, or ask ZooKeeper's "
                        + "operator to raise the quota.",
                    new QuotaExceededProblem { What = "ZooKeeper's hard quota" }
                )
                {
                    RetryAfter = TimeSpan.FromSeconds(10),
                };
            case StoreUnavailableException when IsDiskFull(context):
                return DiskFullProblems.Unavailable();
            case StoreUnavailableException e:
                string cause = context.RequestServices?.GetService<CoordinationInstance>()?.Refusal?.Cause ?? e.Message;
                return new ProblemResult(ProblemKind.StoreUnavailable, $"{cause} The request was not applied.");
            case DrainingException:
                return new ProblemResult(ProblemKind.Draining, ProblemKind.Draining.Example);
            case OverloadedException:
                return Rejection.OfNewWork(context.RequestServices.GetRequiredService<CoordinationInstance>());
            case TooManyWaitersException e:
                return Rejection.Of(e);
            case QuotaExceededException e:
                return Rejection.Of(e);
            case UnreadableDataException e:
                return new ProblemResult(ProblemKind.WrongKind, e.Message);
            case IdempotencyMismatchException e:
                return new ProblemResult(ProblemKind.IdempotencyMismatch, $"{e.Message} Use a new key for each new request.");
            case OutcomeUnknownException e:
                Log.OutcomeUnknown(log, context.Request.Method, LoggedPath.Of(context), context.TraceIdentifier);
                return IsDiskFull(context)
                    ? DiskFullProblems.OutcomeUnknown()
                    : new ProblemResult(ProblemKind.OutcomeUnknown, $"{e.Message} Do not rely on the request having succeeded or failed.");
            case BadHttpRequestException e:
                return FromBadRequest(e.StatusCode, e.Message);
            default:
                Log.Failed(log, exception, context.Request.Method, LoggedPath.Of(context), context.TraceIdentifier);
                return new ProblemResult(ProblemKind.InternalError, ProblemKind.InternalError.Example);
        }
    }

    /// <summary>Converts an error that Kestrel or the framework raised for a malformed request.</summary>
    internal static ProblemResult FromBadRequest(int status, string reason) =>
        status switch
        {
            StatusCodes.Status413PayloadTooLarge => BodyTooLarge,
            StatusCodes.Status415UnsupportedMediaType => new ProblemResult(ProblemKind.UnsupportedMediaType, reason),
            StatusCodes.Status400BadRequest => new ProblemResult(ProblemKind.InvalidRequest, DetailOf(reason)),
            _ => new ProblemResult(ProblemKind.InvalidRequest with { Status = status }, DetailOf(reason)),
        };

    /// <summary>
    /// Converts an error status without a body, such as routing's 404 or 405. Returns null if the response needs no problem body.
    /// </summary>
    internal static ProblemResult? FromStatus(HttpContext context)
    {
        HttpResponse response = context.Response;
        if (response.StatusCode < 400 || response.HasStarted || response.ContentType is not null)
        {
            return null;
        }

        PathString path = context.Request.PathBase + context.Request.Path;
        switch (response.StatusCode)
        {
            case StatusCodes.Status404NotFound when context.Request.Path.Value!.Contains("//", StringComparison.Ordinal):
                return InvalidRequest.For("path", "has an empty segment; a name has at least one character.");
            case StatusCodes.Status404NotFound:
                return new ProblemResult(ProblemKind.NotFound, $"There is no route '{path}'. {HintFor(context)}");
            case StatusCodes.Status405MethodNotAllowed:
                return new ProblemResult(
                    ProblemKind.MethodNotAllowed,
                    $"'{path}' does not support {context.Request.Method}. Allowed methods: {response.Headers.Allow}."
                );
            default:
                return FromBadRequest(response.StatusCode, "The request was rejected.");
        }
    }

    private static string HintFor(HttpContext context)
    {
        PathString prefix = context.Request.PathBase;
        string? nearest = NearestRoute.Find(context) is { } route ? $"The closest route is {prefix}{route}." : null;
        if (NearestRoute.FindWithEncodedSlashes(context) is { } encoded)
        {
            return $"A slash in a name must be written %2F: {encoded}. {nearest}".TrimEnd();
        }

        string pages = context.Request.Path.Value is "" or "/" ? DescribePublicPages(context) : "";
        return nearest ?? $"{pages}See {prefix}/openapi.yaml for all routes.";
    }

    /// <summary>Names the pages that a browser can open without a credential.</summary>
    private static string DescribePublicPages(HttpContext context)
    {
        PathString prefix = context.Request.PathBase;
        AccessOptions access = context.RequestServices.GetOptions<AccessOptions>();
        string swagger = IsPublic(PublicEndpointGroup.Document) ? $"Swagger UI is at {prefix}/swagger. " : "";
        string console = IsPublic(PublicEndpointGroup.Console) ? $"The web console is at {prefix}/console. " : "";
        return swagger + console;

        bool IsPublic(PublicEndpointGroup area) => !access.IsOn || access.PublicAreas.Contains(area);
    }

    private static bool IsDiskFull(HttpContext context) =>
        context.RequestServices?.GetService<CoordinationInstance>() is { IsDiskFull: true };

    /// <summary>Returns the error that the endpoint has declared for this exception type, if any.</summary>
    private static ProblemKind? KindOf(HttpContext context, Exception exception) =>
        context
            .GetEndpoint()
            ?.Metadata.GetOrderedMetadata<ProblemMetadata>()
            .FirstOrDefault(problem => problem.Exception == exception.GetType())
            ?.Kind;

    /// <summary>Tidies a Kestrel message, which has empty quotes in place of the client's data and sometimes no final period.</summary>
    private static string DetailOf(string reason) => reason.Replace(": ''", "", StringComparison.Ordinal).TrimEnd('.') + ".";

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Warning, "The outcome of {Method} {Path} is unknown (request {RequestId})")]
        internal static partial void OutcomeUnknown(ILogger log, string method, string path, string requestId);

        [LoggerMessage(2, LogLevel.Error, "{Method} {Path} failed (request {RequestId})")]
        internal static partial void Failed(ILogger log, Exception exception, string method, string path, string requestId);
    }
}
