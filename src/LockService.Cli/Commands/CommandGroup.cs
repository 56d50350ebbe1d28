using System.CommandLine;

namespace LockService.Cli.Commands;

/// <summary>A section of the top-level help.</summary>
internal sealed record CommandGroup(string Title, Command[] Commands, bool IsPreview = false);
