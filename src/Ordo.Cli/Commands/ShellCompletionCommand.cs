using System.CommandLine;
using Ordo.CommandLine;

namespace Ordo.Cli.Commands;

/// <summary><c>ordo completion</c>: prints a shell script that completes commands and options.</summary>
/// <remarks>
/// The scripts query the program with the <c>[suggest]</c> directive of System.CommandLine, so they never become
/// outdated.
/// </remarks>
internal static class ShellCompletionCommand
{
    private static readonly string[] Shells = ["bash", "zsh"];

    /// <summary>
    /// The completion script for bash. It suggests subcommands and values if there are any, and otherwise options. It
    /// omits the aliases of <c>--help</c>.
    /// </summary>
    private const string BashScript = """
        # Completes ordo in bash:  source <(ordo completion bash)
        _ordo() {
          local line=${COMP_LINE:0:COMP_POINT} word=${COMP_WORDS[COMP_CWORD]} known words
          known=$("${COMP_WORDS[0]/#\~\//$HOME/}" "[suggest:${#line}]" "$line" 2> /dev/null | grep -v -e '^/' -e '^-[?h]$')
          [[ $word == -* ]] || words=$(grep -v '^-' <<< "$known")
          mapfile -t COMPREPLY < <(compgen -W "${words:-$known}" -- "$word")
        }
        complete -o default -F _ordo ordo
        """;

    /// <summary>
    /// The completion script for zsh, which behaves like the bash script. It also loads zsh's completion system, which
    /// is off by default.
    /// </summary>
    private const string ZshScript = """
        # Completes ordo in zsh:  source <(ordo completion zsh)
        (( $+functions[compdef] )) || { autoload -Uz compinit && compinit; }
        _ordo() {
          local line="${(j: :)words[1,CURRENT-1]} $PREFIX"
          local -a known=(${(f)"$(${~words[1]} "[suggest:${#line}]" "$line" 2> /dev/null | grep -v -e '^/' -e '^-[?h]$')"})
          local -a plain=(${known:#-*})
          if [[ $PREFIX != -* ]] && (( $#plain )); then compadd -a plain; else compadd -a known || _files; fi
        }
        compdef _ordo ordo
        """;

    public static CliCommand Create()
    {
        var shell = new Argument<string>("shell")
        {
            Description = "Which shell the script is for.",
            HelpName = string.Join('|', Shells),
            CustomParser = CliOptions.CreateValidatingParser(name =>
                Shells.Contains(name) ? null : $"The shell must be {string.Join(" or ", Shells)}, not '{name}'"
            ),
        };
        shell.CompletionSources.Add(Shells);
        var command = new CliCommand(
            "completion",
            "Prints a shell script that completes the commands and options of ordo.",
            "source <(ordo completion bash)",
            "source <(ordo completion zsh)",
            "ordo completion bash > /etc/bash_completion.d/ordo"
        )
        {
            shell,
        };
        command.SetAction(parsed =>
            Console.Out.WriteLine(parsed.GetRequiredValue(shell) == "bash" ? BashScript : ZshScript)
        );
        return command;
    }
}
