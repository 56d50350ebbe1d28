using System.CommandLine;
using LockService.Cli.Output;
using LockService.Contracts;

namespace LockService.Cli.Commands;

/// <summary>A lock by its name, or anything else with its kind before it.</summary>
internal static class ResourceArgument
{
    internal static Argument<string> New()
    {
        var argument = new Argument<string>("name")
        {
            Description = "A lock, or anything else with its kind, such as elections/scheduler.",
        };
        argument.Validators.Add(result =>
        {
            if (ResourceKind.Parse(result.Tokens[0].Value) is null)
            {
                result.AddError($"The name of '{result.Tokens[0].Value}' {ResourceNames.Rule}");
            }
        });
        return argument;
    }
}
