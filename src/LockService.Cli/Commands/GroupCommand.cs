using System.CommandLine;
using LockService.Cli.Output;

namespace LockService.Cli.Commands;

/// <summary><c>lockctl group</c></summary>
internal static class GroupCommand
{
    internal static Command Create() =>
        new("group", "Inspect groups and remove members.")
        {
            ReadCommands.Get(ResourceKind.Groups, "workers"),
            ReadCommands.List(ResourceKind.Groups, "List groups that have members."),
            ReadCommands.Watch(ResourceKind.Groups, "workers"),
            RemoveMember(),
        };

    private static CliCommand RemoveMember()
    {
        Argument<string> group = CommonOptions.Name("group");
        Argument<string> member = CommonOptions.Name("member");
        return new CliCommand(
            "remove-member",
            "Revoke a member's lease. Its partitions are reassigned.",
            "lockctl group remove-member workers worker-3"
        )
        {
            group,
            member,
            CommonOptions.Reason,
        }.Writes(async context =>
        {
            bool existed = await context.Client.Groups.RemoveAsync(
                context.Get(group),
                context.Get(member),
                context.Get(CommonOptions.Reason)
            );
            if (!existed)
            {
                throw CommandContext.NotFound($"The group '{context.Get(group)}' has no member '{context.Get(member)}'.");
            }
        });
    }
}
