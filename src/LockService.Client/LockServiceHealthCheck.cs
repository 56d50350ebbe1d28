using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace LockService.Client;

/// <summary>
/// Is healthy if an instance is ready and accepts the client's credentials (<see cref="LockServiceClient.PingAsync"/>). Register it with
/// <c>AddHealthChecks().AddCheck</c>.
/// </summary>
/// <param name="client">The application's client.</param>
public sealed class LockServiceHealthCheck(LockServiceClient client) : IHealthCheck
{
    /// <inheritdoc/>
    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(context);
        try
        {
            await client.PingAsync(cancellationToken).ConfigureAwait(false);
            return HealthCheckResult.Healthy();
        }
        catch (LockServiceException e)
        {
            return new HealthCheckResult(context.Registration?.FailureStatus ?? HealthStatus.Unhealthy, e.Message);
        }
    }
}
