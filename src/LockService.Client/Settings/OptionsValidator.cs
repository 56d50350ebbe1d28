using LockService.Client.Calls;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace LockService.Client.Settings;

/// <summary>Reports at the host's start what would otherwise fail the first request that needs the client. It sends no request.</summary>
internal sealed class OptionsValidator : IValidateOptions<LockServiceOptions>
{
    public ValidateOptionsResult Validate(string? name, LockServiceOptions options)
    {
        try
        {
            options.ThrowIfInvalid();

            // The constructor reads and checks the key and the certificates.
            new ServiceCaller(options, TimeProvider.System, NullLogger.Instance).Dispose();
            return ValidateOptionsResult.Success;
        }
        catch (Exception e) when (e is ArgumentException or IOException or UnauthorizedAccessException)
        {
            return ValidateOptionsResult.Fail($"The options of the LockService client are invalid. {e.Message}");
        }
    }
}
