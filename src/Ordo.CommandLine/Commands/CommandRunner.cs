using System.CommandLine;
using System.CommandLine.Invocation;
using System.CommandLine.Parsing;
using System.Net.Sockets;

namespace Ordo.CommandLine;

/// <summary>Parses and runs the command line of a program.</summary>
public static class CommandRunner
{
    /// <summary>Runs a program. An expected failure becomes one line on standard error and an exit code.</summary>
    /// <param name="report">Prints a failure. By default, its message is printed as text.</param>
    public static int ReportFailures(Func<int> runProgram, Action<CommandException>? report = null)
    {
        report ??= failure => StandardError.WriteLine(failure.Message);
        ChildProcess.EnableExitSignal();
        StandardOutput.InstallAsConsoleOut();
        try
        {
            return runProgram();
        }
        catch (CommandException failure)
        {
            report(failure);
            return failure.ExitCode;
        }
        catch (OutputClosedException)
        {
            return CommandException.FailureExitCode;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or SocketException)
        {
            report(new CommandException(failure.Message));
            return CommandException.FailureExitCode;
        }
    }

    /// <exception cref="CommandException">The arguments are invalid.</exception>
    public static ParseResult Parse(Command root, IReadOnlyList<string> arguments)
    {
        var parsed = root.Parse(arguments, new ParserConfiguration { ResponseFileTokenReplacer = null });
        if (parsed.Action is null or ParseErrorAction || NamesUnknownCommand(parsed))
        {
            throw CommandException.Usage(FormatUsageError(parsed));
        }

        return parsed;
    }

    /// <remarks>Long-running commands handle signals themselves. A signal terminates the others immediately.</remarks>
    public static int Invoke(ParseResult parsed) =>
        parsed.Invoke(
            new InvocationConfiguration { EnableDefaultExceptionHandler = false, ProcessTerminationTimeout = null }
        );

    /// <summary>Returns the words that select a command, such as <c>ordo seq get</c>.</summary>
    public static string GetCommandPath(CommandResult command) =>
        command.Parent is CommandResult parent
            ? $"{GetCommandPath(parent)} {command.Command.Name}"
            : command.Command.Name;

    /// <summary>Detects a request such as <c>ordo help typo</c>, for which the parser reports no error.</summary>
    private static bool NamesUnknownCommand(ParseResult parsed) =>
        parsed is { Action: HelpWithExamplesAction, CommandResult.Command.Action: null, UnmatchedTokens.Count: > 0 };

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
}
