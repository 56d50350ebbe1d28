using LockService.Client.Calls;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace LockService.Client;

/// <summary>Whether the service can be reached and serves: <c>services.AddHealthChecks().AddCheck&lt;LockServiceHealthCheck&gt;("lockservice")</c>.</summary>
/// <param name="client">The program's client.</param>
public sealed class LockServiceHealthCheck(LockServiceClient client) : IHealthCheck
{
    /// <inheritdoc/>
    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(context);
        Answer answer = await client.Calls.SendOnceAsync(Call.Get("/readyz"), cancellationToken).ConfigureAwait(false);
        return answer.Problem is null
            ? HealthCheckResult.Healthy()
            : new HealthCheckResult(context.Registration.FailureStatus, answer.Problem.Detail);
    }
}
