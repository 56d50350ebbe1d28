using LockService.Recipes.Schedules;
using Microsoft.Extensions.Options;

namespace LockService.Api.Access;

/// <summary>
/// A schedule keeps enqueuing long after the request that set it, so its principal's permissions are checked before each run.
/// </summary>
internal sealed class ScheduleAuthorization(IOptions<AccessOptions> options, CredentialFiles files)
{
    /// <inheritdoc cref="ScheduleAuthorizer"/>
    internal string? FindMissingPermission(ScheduleOwner owner, string schedule, string queue)
    {
        if (!options.Value.IsOn || !owner.IsInKeyFile)
        {
            return null;
        }

        if (files.Principals?.PermissionsOf(owner.Principal) is not { } permissions)
        {
            return $"The principal '{owner.Principal}' is no longer in the key file.";
        }

        if (!permissions.Allow(Verb.Admin, "schedules", schedule))
        {
            return $"The principal '{owner.Principal}' no longer has the permission 'admin schedules/{schedule}'.";
        }

        return permissions.Allow(Verb.Use, "queues", queue)
            ? null
            : $"The principal '{owner.Principal}' no longer has the permission 'use queues/{queue}'.";
    }
}
