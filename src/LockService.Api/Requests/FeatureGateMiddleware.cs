using LockService.Api.Settings;
using Microsoft.Extensions.Options;

namespace LockService.Api.Requests;

/// <summary>
/// Middleware that rejects requests for disabled preview features. An endpoint filter would run only after the body has been read and
/// validated.
/// </summary>
internal sealed class FeatureGateMiddleware(RequestDelegate next, IOptions<FeatureOptions> options)
{
    private readonly PreviewFeatures _disabled = options.Value.Disabled;

    public Task InvokeAsync(HttpContext context)
    {
        if (context.GetEndpoint()?.Metadata.GetMetadata<RequiredFeatureMetadata>() is { } required && _disabled.HasFlag(required.Feature))
        {
            return required.ToProblem().ExecuteAsync(context);
        }

        return next(context);
    }
}
