using LockService.Testing;

namespace LockService.Cli.Tests.Jobs;

/// <summary>Runs a bash script in an empty directory, with <c>lockctl</c> and the helpers of flock-usages.txt on the PATH.</summary>
internal static class ShellScript
{
    /// <summary>The terminal neither echoes keys nor discards output at Ctrl-C, so that its output does not depend on timing.</summary>
    private const string Driver = """
        export ROOT="$2"
        cd "$ROOT" && mkdir bin work && mkfifo keys
        helper() { printf '#!/bin/sh\n%s\n' "$2" > "bin/$1"; chmod +x "bin/$1"; }
        helper await 'until [ -e "$1" ]; do sleep 0.02; done'
        helper daemon 'exec perl -MPOSIX -e "fork and exit; setsid; POSIX::close \$_ for 3..20; exec @ARGV" "$@" <> /dev/null >&0 2>&0'
        helper press 'printf "$1" > "$ROOT/keys"'
        helper settle 'while pgrep --session 0 job-guardian > /dev/null; do sleep 0.02; done'
        ln -s "$0" bin/lockctl
        cd work
        export PATH="$ROOT/bin:$PATH" SHELL=/bin/sh TERM=xterm LC_ALL=C
        if [ "$1" = True ]; then
            timeout -s KILL 100 script -qec 'stty -echo noflsh; exec bash ../script' /dev/null <> ../keys
        else
            timeout -s KILL 100 setsid bash ../script
        fi > ../output 2> ../errors
        echo "status $?"
        kill -KILL $(grep -lsxz "ROOT=$ROOT" /proc/[0-9]*/environ | cut -d / -f 3) 2> /dev/null
        cat ../output
        sed 's/^/stderr: /' ../errors
        find . -type f | sort | while read -r file; do echo "file $file: $(cat "$file")"; done
        """;

    /// <summary>Returns the script's exit status, output, error output and files as one text. Kills the processes that it leaves.</summary>
    /// <param name="service">The service's URL.</param>
    /// <param name="script">The script. <c>$NAME</c> is an unused resource name, and <c>$ROOT</c> the parent of its directory.</param>
    /// <param name="atTerminal">Whether the script has a controlling terminal, which is also its standard streams.</param>
    /// <param name="wrapper">A command to run the script under, as for <see cref="Lockctl.StartCommand"/>.</param>
    internal static async Task<string> RunAsync(Uri service, string script, bool atTerminal = false, string[]? wrapper = null)
    {
        DirectoryInfo root = Directory.CreateTempSubdirectory("lockctl-");
        try
        {
            await File.WriteAllTextAsync(Path.Combine(root.FullName, "script"), script);
            await using var shell = Lockctl.StartCommand(
                service,
                [$"NAME={root.Name}", "sh", "-c", Driver, Lockctl.Path, $"{atTerminal}", root.FullName],
                wrapper
            );
            await shell.EndAsync();
            return (await shell.Output + await shell.Errors)
                .Replace(root.Name, "NAME", StringComparison.Ordinal)
                .ReplaceLineEndings()
                .TrimEnd();
        }
        finally
        {
            root.Delete(recursive: true);
        }
    }
}
