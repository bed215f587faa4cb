using System.CommandLine;
using System.CommandLine.Completions;
using System.CommandLine.Help;
using System.CommandLine.Invocation;
using System.CommandLine.Parsing;
using System.Net.Sockets;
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
    public static int Run(string[] args, params (string Name, Func<CliCommand> Create)[] extraCommands)
    {
        StandardOutput.InstallAsConsoleOut();
        try
        {
            var parsed = Parse(args, extraCommands);
            WarnAboutUnknownEnvironmentVariables(args);

            // Long-running commands handle signals themselves. A signal terminates the others immediately.
            return parsed.Invoke(
                new InvocationConfiguration { EnableDefaultExceptionHandler = false, ProcessTerminationTimeout = null }
            );
        }
        catch (CommandException failure)
        {
            return PrintErrorAndReturnExitCode(failure.Message, failure.ExitCode);
        }
        catch (OutputClosedException)
        {
            return CommandException.FailureExitCode;
        }
        catch (Exception failure) when (ClientErrors.IsClientError(failure))
        {
            return PrintErrorAndReturnExitCode(ClientErrors.GetMessage(failure), CommandException.FailureExitCode);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or SocketException)
        {
            return PrintErrorAndReturnExitCode(failure.Message, CommandException.FailureExitCode);
        }
    }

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
        var parsed = CreateRootCommand(invoked, commands)
            .Parse(args, new ParserConfiguration { ResponseFileTokenReplacer = null });
        if (parsed.Action is null or ParseErrorAction || NamesUnknownCommand(parsed))
        {
            throw new CommandException(FormatUsageError(parsed), CommandException.UsageExitCode);
        }

        // The reference systems keep the command lines of their originals, and check their own arguments.
        if (invoked?.Group != CommandCatalog.ReferenceSystems && FindUnknownOption(parsed) is { } option)
        {
            throw new CommandException(
                $"Unknown option '{option}'. See '{GetCommandPath(parsed.CommandResult)} --help'. "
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

    /// <summary>Detects a request such as <c>ordo help typo</c>, for which the parser reports no error.</summary>
    private static bool NamesUnknownCommand(ParseResult parsed) =>
        parsed is { Action: HelpWithExamplesAction, CommandResult.Command.Action: null, UnmatchedTokens.Count: > 0 };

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

    /// <summary>Formats a usage error as one line that refers to the help.</summary>
    private static string FormatUsageError(ParseResult parsed)
    {
        var path = GetCommandPath(parsed.CommandResult);
        var error = parsed.Errors.Count > 0 ? parsed.Errors[0].Message : "Required command was not provided.";
        if (parsed.CommandResult.Command is { Action: null, Subcommands.Count: > 0 })
        {
            error =
                parsed.UnmatchedTokens.Count > 0
                    ? $"there is no '{path} {parsed.UnmatchedTokens[0]}'"
                    : "a command is missing";
        }

        return $"{error.ReplaceLineEndings(" ").TrimEnd('.')}; see '{path} --help'.";
    }

    private static string GetCommandPath(CommandResult command) =>
        command.Parent is CommandResult parent
            ? $"{GetCommandPath(parent)} {command.Command.Name}"
            : command.Command.Name;

    private static int PrintErrorAndReturnExitCode(string message, int exitCode)
    {
        StandardError.WriteLine(message);
        return exitCode;
    }
}
