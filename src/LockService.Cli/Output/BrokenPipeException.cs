namespace LockService.Cli.Output;

/// <summary>The program that reads standard output has exited, as <c>head</c> does.</summary>
internal sealed class BrokenPipeException() : IOException("could not write to standard output: Broken pipe");
