using System.CommandLine;
using System.CommandLine.Completions;
using System.CommandLine.Help;
using System.CommandLine.Parsing;
using Ordo.Cli.Clients;
using Ordo.CommandLine;

namespace Ordo.Cli;

/// <summary>Runs the CLI. The exit code is 0 for success, 1 for a failure and 2 for a usage error.</summary>
/// <remarks>Results go to standard output. Errors and all other messages go to standard error.</remarks>
internal static class OrdoProgram
{
    /// <summary>
    /// Runs the command that the arguments name. The caller can supply commands in addition to the built-in ones.
    /// </summary>
    public static int Run(string[] args, params (string Name, Func<CliCommand> Create)[] extraCommands) =>
        CommandRunner.ReportFailures(() =>
        {
            try
            {
                var parsed = Parse(args, extraCommands);
                WarnAboutUnknownEnvironmentVariables(args);
                return CommandRunner.Invoke(parsed);
            }
            catch (Exception failure) when (ClientErrors.IsClientError(failure))
            {
                throw new CommandException(ClientErrors.GetMessage(failure));
            }
        });

    /// <summary>Parses and validates the arguments, but does not run the command.</summary>
    /// <exception cref="CommandException">The arguments are invalid.</exception>
    public static ParseResult Parse(string[] args, params (string Name, Func<CliCommand> Create)[] extraCommands)
    {
        if (FindCommandName(args) == "help")
        {
            var index = Array.IndexOf(args, "help");
            args = [.. args[..index], .. args[(index + 1)..], "--help"];
        }

        var commands = CommandCatalog.Create(extraCommands);
        var invoked = commands.Find(command => command.Name == FindCommandName(args));
        var parsed = CommandRunner.Parse(CreateRootCommand(invoked, commands), args);
        if (FindUnknownOption(parsed) is { } option)
        {
            throw new CommandException(
                $"Unknown option '{option}'. See '{CommandRunner.GetCommandPath(parsed.CommandResult)} --help'. "
                    + "Anything after '--' is not read as an option.",
                CommandException.UsageExitCode
            );
        }

        return parsed;
    }

    /// <summary>Finds a misspelled option, which the parser would otherwise accept as a name or as data.</summary>
    private static string? FindUnknownOption(ParseResult parsed)
    {
        if (parsed.Action != parsed.CommandResult.Command.Action)
        {
            return null; // The user has asked for help or for completions.
        }

        var arguments = parsed.CommandResult.Children.OfType<ArgumentResult>().SelectMany(result => result.Tokens);
        return parsed
            .Tokens.TakeWhile(token => token.Type != TokenType.DoubleDash)
            .Intersect(arguments)
            .Select(token => token.Value)
            .FirstOrDefault(value => value is ['-', var second, ..] && (second == '-' || char.IsAsciiLetter(second)));
    }

    private static void WarnAboutUnknownEnvironmentVariables(string[] args)
    {
        // Print no warnings for `ordo help` or during shell completion. Also print none in a child process, because its
        // parent has already printed them.
        if (
            FindCommandName(args) is not { } commandName
            || commandName == "help"
            || commandName.StartsWith('[')
            || args.Contains(ParentWatcher.ExitOnStdinCloseArgument)
        )
        {
            return;
        }

        var variables = Environment.GetEnvironmentVariables().Keys.Cast<string>();
        foreach (
            var warning in EnvironmentVariableChecker.GetWarnings(
                variables,
                runsMembers: commandName is "serve" or "up"
            )
        )
        {
            StandardError.WriteLine(warning);
        }
    }

    /// <summary>Returns the first argument that is neither an option nor the value of a global option.</summary>
    private static string? FindCommandName(string[] args)
    {
        for (var i = 0; i < args.Length; i++)
        {
            if (!args[i].StartsWith('-'))
            {
                return args[i];
            }

            i += GlobalOptions.ForClients.FirstOrDefault(option => option.Name == args[i])?.Arity.MinimumNumberOfValues
                ?? 0;
        }

        return null;
    }

    /// <remarks>Only the invoked command is constructed, which shortens startup.</remarks>
    private static RootCommand CreateRootCommand(CatalogEntry? invoked, List<CatalogEntry> commands)
    {
        var root = new RootCommand("Ordo is a distributed sequencer and coordination service.");
        root.Directives.Clear();
        root.Directives.Add(new SuggestDirective());
        foreach (var command in invoked is null ? commands : [invoked])
        {
            root.Add(command.Create());
        }

        foreach (var option in invoked?.GlobalOptions ?? GlobalOptions.ForClients)
        {
            root.Add(option);
        }

        var help = root.Options.OfType<HelpOption>().Single();
        help.Action = new HelpWithExamplesAction(new GroupedHelpAction((HelpAction)help.Action!, commands));
        return root;
    }
}
