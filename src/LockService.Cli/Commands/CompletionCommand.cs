using System.CommandLine;
using LockService.Cli.Output;

namespace LockService.Cli.Commands;

/// <summary><c>eval "$(lockctl completion bash)"</c></summary>
internal static class CompletionCommand
{
    /// <summary>Each script calls lockctl with System.CommandLine's <c>[suggest]</c> directive.</summary>
    private static readonly Dictionary<string, string> s_scripts = new()
    {
        ["bash"] = """
            _lockctl() {
              local IFS=$'\n'
              COMPREPLY=($(compgen -W "$(lockctl "[suggest:$COMP_POINT]" "$COMP_LINE" 2> /dev/null)" -- "${COMP_WORDS[COMP_CWORD]}"))
            }
            complete -o default -F _lockctl lockctl
            """,
        // The script is called as a function if it is installed on the fpath, and sourced otherwise.
        ["zsh"] = """
            #compdef lockctl
            _lockctl() {
              local suggestions=("${(@f)$(lockctl "[suggest:$CURSOR]" "$BUFFER" 2> /dev/null)}")
              [[ -n $suggestions ]] && compadd -a suggestions || _files
            }
            if [[ ${funcstack[1]} == _lockctl ]]; then _lockctl; else compdef _lockctl lockctl; fi
            """,
        ["fish"] = """
            function __lockctl
              set --local line (commandline --cut-at-cursor)
              set --local suggestions (lockctl "[suggest:"(string length -- "$line")"]" "$line" 2> /dev/null | string match -- (commandline --current-token --cut-at-cursor)"*")
              if set --query suggestions[1]
                printf '%s\n' $suggestions
              else
                __fish_complete_path (commandline --current-token --cut-at-cursor)
              end
            end
            complete --command lockctl --no-files --arguments '(__lockctl)'
            """,
        // PowerShell trims the spaces before the cursor, so the line is padded again.
        ["powershell"] = """
            Register-ArgumentCompleter -Native -CommandName lockctl -ScriptBlock {
              param($word, $line, $position)
              lockctl "[suggest:$position]" $line.ToString().PadRight($position) 2> $null | Where-Object { $_ -like "$word*" } |
                ForEach-Object { [System.Management.Automation.CompletionResult]::new($_, $_, 'ParameterValue', $_) }
            }
            """,
    };

    internal static Command Create()
    {
        var shell = new Argument<string>("shell") { Description = $"One of {string.Join(", ", s_scripts.Keys)}." };
        shell.AcceptOnlyFromAmong([.. s_scripts.Keys]);
        var command = new CliCommand("completion", "Print a shell completion script.", "eval \"$(lockctl completion bash)\"") { shell };
        command.SetAction(parsed => StandardOutput.WriteLine(s_scripts[parsed.GetValue(shell)!]));
        return command;
    }
}
