using System.CommandLine;
using System.CommandLine.Completions;
using System.CommandLine.Help;
using System.CommandLine.Invocation;
using System.CommandLine.Parsing;
using System.Net.Sockets;
using Ordo.Cli.Clients;
using Ordo.Cli.Commands;
using Ordo.CommandLine;

namespace Ordo.Cli;

/// <summary>From arguments to an exit code: 0 for success, 1 for a failure, 2 for a call that makes no sense.</summary>
/// <remarks>
/// Results are on standard output; everything else, such as the one line of a failure, is on standard error.
/// </remarks>
internal static class OrdoProgram
{
    /// <summary>
    /// The verbs in the order of the help text. Only the one that is called is built, or all to list them.
    /// </summary>
    private static readonly (string Name, Func<CliCommand> Create)[] CommandFactories =
    [
        ("up", UpCommand.Create),
        ("serve", ServeCommand.Create),
        ("next", NextIdsCliCommand.Create),
        ("client", InteractiveClientCommand.Create),
        ("seq", SeqCommand.Create),
        ("topic", TopicCommand.Create),
        ("cluster", ClusterCommand.Create),
        ("access", AccessCommand.Create),
        ("certs", CertsCommand.Create),
        ("backup", BackupCommand.Create),
        ("restore", RestoreCommand.Create),
        ("wal", WalCommand.Create),
        ("bench", BenchCommand.Create),
        ("demo", DemoCommand.Create),
        ("lab", BrowserLabCommand.Create),
        .. SystemCommands.All,
        ("completion", ShellCompletionCommand.Create),
    ];

    /// <summary>Runs the verb that the arguments name: one of these, or of those that another program adds.</summary>
    public static int Run(string[] args, params (string Name, Func<CliCommand> Create)[] extraCommands)
    {
        StandardOutput.InstallAsConsoleOut();
        var parsed = CreateRootCommand(args, [.. CommandFactories, .. extraCommands])
            .Parse(args, new ParserConfiguration { ResponseFileTokenReplacer = null });
        if (parsed.Action is null or ParseErrorAction)
        {
            return PrintErrorAndReturnExitCode(FormatUsageError(parsed), CommandException.UsageExitCode);
        }

        WarnAboutUnknownEnvironmentVariables(args);
        try
        {
            // Verbs that run for long handle signals themselves; the others end by the signal.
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

    private static void WarnAboutUnknownEnvironmentVariables(string[] args)
    {
        // The parent of a child process has warned already, and shell completion must stay silent.
        if (
            args is not [var commandName, ..]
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

    private static RootCommand CreateRootCommand(string[] args, (string Name, Func<CliCommand> Create)[] commands)
    {
        var root = new RootCommand("Ordo puts the same things in the same order on every server.");
        root.Directives.Clear();
        root.Directives.Add(new SuggestDirective());
        var isKnownCommand = args.Length > 0 && Array.Exists(commands, command => command.Name == args[0]);
        foreach (var (name, create) in commands)
        {
            if (!isKnownCommand || args[0] == name)
            {
                root.Add(create());
            }
        }

        var help = root.Options.OfType<HelpOption>().Single();
        help.Action = new HelpWithExamplesAction((HelpAction)help.Action!);
        return root;
    }

    /// <summary>Turns what is wrong with a call into one line that says what to do.</summary>
    private static string FormatUsageError(ParseResult parsed)
    {
        var path = GetCommandPath(parsed.CommandResult);
        var error = parsed.Errors.Count > 0 ? parsed.Errors[0].Message : "Required command was not provided.";
        if (parsed.CommandResult.Command is { Action: null, Subcommands.Count: > 0 })
        {
            error =
                parsed.UnmatchedTokens.Count > 0
                    ? $"there is no '{path} {parsed.UnmatchedTokens[0]}'"
                    : "a verb is missing";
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
