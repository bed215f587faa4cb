using System.CommandLine;
using System.CommandLine.Parsing;
using Ordo.Cli.Clients;
using Ordo.Cli.Commands;
using Ordo.Cli.Processes;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.StateMachine;

namespace Ordo.Cli.Locks;

/// <summary><c>ordo lock NAME -- COMMAND</c>: runs a command while holding a lock.</summary>
internal static class LockRunCommand
{
    public static CliCommand Create()
    {
        var name = NameArgument.ForLock("The lock. Put a name that starts with '-' after the --.");
        name.Arity = ArgumentArity.ZeroOrOne; // The subcommands have their own arguments.
        var commandLine = new Argument<string[]>("command")
        {
            Description = "The program and its arguments. They must follow --, and are passed on unchanged.",
            HelpName = "COMMAND",
        };
        var ttl = new DurationOption(
            "--ttl",
            "How long the lock stays held after this process dies or loses its connection. Default: 10s.",
            "1s",
            "1h"
        );
        var noWait = new Option<bool>("--no-wait")
        {
            Description = $"Exit with code {LockedCommandRunner.BusyExitCode} instead of waiting if the lock is held.",
        };
        var wait = new DurationOption(
            "--wait",
            $"Exit with code {LockedCommandRunner.BusyExitCode} if the lock is still held after this time. By default, "
                + "the wait has no limit and continues through outages.",
            "0s",
            "30d"
        );
        var holdAtLeast = new DurationOption(
            "--hold-at-least",
            "Keep the lock taken for this long after it was acquired, even if the command ends earlier, so that a "
                + "cron job on several machines runs once. Implies --no-wait unless --wait is given.",
            "0s",
            "30d"
        );
        var maxHolders = CliOptions.IntegerOption(
            "--max-holders",
            "How many commands may hold the lock at once. All of them must use the same value. Default: 1.",
            1,
            LockRules.MaxHolders
        );
        var value = new Option<string>("--value")
        {
            Description = "A text that shows others who holds the lock. Default: HOST:PID.",
            HelpName = "TEXT",
            CustomParser = CliOptions.CreateValidatingParser(text => LockRules.ValidateValue(text!)),
        };
        var command = new CliCommand(
            "lock",
            "Runs a command while holding a lock, or shows locks. The exit code is that of the command. If the lock "
                + $"is lost, ordo stops the command and exits with code {LockedCommandRunner.LostExitCode}. The "
                + $"command gets the fencing token in {LockedCommandRunner.TokenVariable}, and the value for --fence "
                + $"in {LockedCommandRunner.FenceVariable}.",
            "ordo lock nightly -- ./report.sh",
            "ordo lock nightly --ttl 30s --no-wait -- ./report.sh --full",
            "ordo lock nightly --hold-at-least 10m -- ./report.sh",
            "ordo lock builds --max-holders 3 -- make",
            "ordo lock nightly -- sh -c 'ordo next reports --fence \"$ORDO_FENCE\"'"
        )
        {
            name,
            commandLine,
            ttl,
            noWait,
            wait,
            holdAtLeast,
            maxHolders,
            value,
        };
        command.RejectCombination(wait, noWait);
        command.SetAction(parsed =>
        {
            var arguments = GetCommandLine(parsed, commandLine);
            var defaults = new LockOptions();
            var options = new LockOptions
            {
                Ttl = parsed.GetValue(ttl) ?? defaults.Ttl,
                MaxHolders = (int)(parsed.GetValue(maxHolders) ?? defaults.MaxHolders),
                Value = parsed.GetValue(value) ?? $"{Environment.MachineName}:{Environment.ProcessId}",
                HoldAtLeast = parsed.GetValue(holdAtLeast) ?? TimeSpan.Zero,
            };
            var failsIfHeld = parsed.GetValue(noWait) || parsed.GetValue(holdAtLeast) is not null;
            var maxWait = parsed.GetValue(wait) ?? (failsIfHeld ? TimeSpan.Zero : (TimeSpan?)null);
            return Run(parsed, parsed.GetRequiredValue(name), options, arguments, maxWait);
        });
        return command;
    }

    /// <remarks>This method is synchronous, because <see cref="SignalForwarder"/> needs the main thread.</remarks>
    private static int Run(
        ParseResult parsed,
        string name,
        LockOptions options,
        string[] commandLine,
        TimeSpan? maxWait
    )
    {
        StandardError.BypassConsole();
        ProgramLauncher.EnsureUtf8(commandLine);
        if (ProcessTree.CanAdoptUnrelatedProcesses)
        {
            return SignalForwarder.Run(ProcessTree.RerunInChildAsync);
        }

        var connection = parsed.GetConnection();
        using var client = ClientFactory.CreateForCommand(connection);
        var waiter = new LockWaiter(client.GetLock(name, options), options.MaxHolders, maxWait, token =>
            ClientFactory.ConnectAsync(client, connection, token)
        );
        return SignalForwarder.Run(signals =>
            new LockedCommandRunner(waiter, options.Ttl, signals).RunAsync(commandLine)
        );
    }

    /// <summary>
    /// Checks that the command is exactly what follows <c>--</c>. The parser alone would accept a misspelled option as
    /// the program, or the program as the name of the lock.
    /// </summary>
    private static string[] GetCommandLine(ParseResult parsed, Argument<string[]> commandLine)
    {
        var arguments = parsed.GetValue(commandLine) ?? [];
        var afterSeparator = parsed.Tokens.SkipWhile(token => token.Type != TokenType.DoubleDash).Skip(1).ToList();

        // A name that starts with '-' must follow the separator too.
        var includesName = afterSeparator is [{ Value: ['-', ..] }, ..] && afterSeparator.Count > arguments.Length;
        var countAfterSeparator = afterSeparator.Count - (includesName ? 1 : 0);
        if (arguments is [not "", ..] && arguments.Length == countAfterSeparator)
        {
            return arguments;
        }

        var cause =
            arguments.Length > countAfterSeparator
                ? $"Unexpected argument '{arguments[0]}'"
                : "The name of the lock or the command is missing";
        throw CommandException.Usage($"{cause}. Use 'ordo lock NAME -- COMMAND'.");
    }
}
