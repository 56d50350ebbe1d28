using LockService.Testing;
using Xunit;

namespace LockService.Integration.Tests.Interop;

/// <summary>Static checks of the web console's JavaScript. <c>docs/CONTRIBUTING.md</c> has the commands to run them by hand.</summary>
public sealed class ConsoleSourceTests
{
    private static readonly string s_console = Repository.File("src/LockService.Api/WebConsole");

    [Fact]
    public Task Console_is_formatted_with_Prettier() => Tool.RunPackageAsync("prettier", "--check", $"{s_console}/**/*.{{js,ts}}");

    [Fact]
    public Task Console_has_no_type_errors() => Tool.RunPackageAsync("tsc", "--project", s_console);
}
