using System.CommandLine;

namespace LockService.Cli.Commands;

/// <summary><c>source &lt;(lockctl completion bash)</c></summary>
internal static class CompletionCommand
{
    /// <summary>The command line itself knows what fits: the shells ask it.</summary>
    private static readonly Dictionary<string, string> s_scripts = new()
    {
        ["bash"] = """
            _lockctl() {
              local IFS=$'\n'
              COMPREPLY=($(compgen -W "$(lockctl "[suggest:$COMP_POINT]" "$COMP_LINE" 2> /dev/null)" -- "${COMP_WORDS[COMP_CWORD]}"))
            }
            complete -o default -F _lockctl lockctl
            """,
        // As a file among zsh's functions it is called, and else it is sourced.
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
        // What PowerShell hands over ends before the spaces at the cursor.
        ["powershell"] = """
            Register-ArgumentCompleter -Native -CommandName lockctl -ScriptBlock {
              param($word, $line, $position)
              lockctl "[suggest:$position]" $line.ToString().PadRight($position) 2> $null | Where-Object { $_ -like "$word*" } |
                ForEach-Object { [System.Management.Automation.CompletionResult]::new($_, $_, 'ParameterValue', $_) }
            }
            """,
    };

    internal static Command New()
    {
        var shell = new Argument<string>("shell") { Description = $"One of {string.Join(", ", s_scripts.Keys)}." };
        shell.AcceptOnlyFromAmong([.. s_scripts.Keys]);
        var command = new Command("completion", "Print what makes a shell complete lockctl's commands: source <(lockctl completion bash)")
        {
            shell,
        };
        command.SetAction(parsed => Console.WriteLine(s_scripts[parsed.GetValue(shell)!]));
        return command;
    }
}
