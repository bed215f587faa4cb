using System.CommandLine;
using System.CommandLine.Parsing;
using Ordo.Cli.Clients;
using Ordo.Cli.Locks;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.StateMachine;

namespace Ordo.Cli.Commands;

/// <summary><c>ordo lock NAME -- COMMAND</c>: runs a command while holding a lock.</summary>
internal static class LockCliCommand
{
    public static CliCommand Create()
    {
        var name = NameArgument.ForLock("The lock.");
        var commandLine = new Argument<string[]>("command")
        {
            Description = "The program and its arguments. They must follow --, and are passed on unchanged.",
            HelpName = "COMMAND",
        };
        var ttl = DurationOption.ForLeaseTtl(
            "How long the lock stays held after this process dies or loses its connection. Default: 10s."
        );
        var noWait = new Option<bool>("--no-wait")
        {
            Description = $"Exit with code {LockedCommandRunner.BusyExitCode} instead of waiting if the lock is held.",
        };
        var wait = DurationOption.ForLockWait(
            $"Exit with code {LockedCommandRunner.BusyExitCode} if the lock is still held after this time. By default, "
                + "the wait has no limit and continues through outages."
        );
        var holdAtLeast = DurationOption.ForHoldAtLeast(
            "Keep the lock taken for this long after it was acquired, even if the command ends earlier, so that a "
                + "cron job on several machines runs once. Implies --no-wait unless --wait is given."
        );
        var limit = CliOptions.IntegerOption(
            "--limit",
            "How many commands may hold the lock at once. All of them must use the same limit. Default: 1.",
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
            "Runs a command while holding a lock, and returns the command's exit code. If the lock is lost, stops "
                + $"the command and exits with code {LockedCommandRunner.LostExitCode}. The command gets the fencing "
                + $"token in {LockedCommandRunner.TokenVariable}.",
            "ordo lock nightly -- ./report.sh",
            "ordo lock nightly --ttl 30s --no-wait -- ./report.sh --full",
            "ordo lock nightly --hold-at-least 10m -- ./report.sh",
            "ordo lock builds --limit 3 -- make",
            "ordo lock nightly -- sh -c 'ordo next reports --fence \"$ORDO_FENCE\"'"
        )
        {
            name,
            commandLine,
            ttl,
            noWait,
            wait,
            holdAtLeast,
            limit,
            value,
        };
        command.SetAction(parsed =>
        {
            var arguments = GetCommandLine(parsed, commandLine);
            var defaults = new LockOptions();
            var options = new LockOptions
            {
                Ttl = DurationOption.ToTimeSpan(parsed.GetValue(ttl)) ?? defaults.Ttl,
                Limit = (int)(parsed.GetValue(limit) ?? defaults.Limit),
                Value = parsed.GetValue(value) ?? $"{Environment.MachineName}:{Environment.ProcessId}",
                HoldAtLeast = TimeSpan.FromMilliseconds(parsed.GetValue(holdAtLeast) ?? 0),
            };
            var maxWait = GetMaxWait(parsed.GetValue(wait), parsed.GetValue(noWait), parsed.GetValue(holdAtLeast));
            return Run(parsed, parsed.GetRequiredValue(name), options, arguments, maxWait);
        });
        return command;
    }

    /// <summary>Returns how long to wait for the lock, or null for no limit.</summary>
    private static TimeSpan? GetMaxWait(long? waitMs, bool noWait, long? holdAtLeastMs)
    {
        if (waitMs is not null && noWait)
        {
            throw new CommandException("Use either --wait or --no-wait.", CommandException.UsageExitCode);
        }

        return DurationOption.ToTimeSpan(waitMs ?? (noWait || holdAtLeastMs is not null ? 0 : null));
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
        if (ProcessTree.CanAdoptUnrelatedProcesses)
        {
            return SignalForwarder.Run(ProcessTree.RerunInChildAsync);
        }

        var connection = parsed.GetConnection();
        using var client = ClientFactory.CreateForCommand(connection);
        var waiter = new LockWaiter(client.Lock(name, options), options.Limit, maxWait, token =>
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
        var countAfterSeparator = parsed.Tokens.SkipWhile(token => token.Type != TokenType.DoubleDash).Skip(1).Count();
        if (arguments is [not "", ..] && arguments.Length == countAfterSeparator)
        {
            return arguments;
        }

        var cause =
            arguments.Length > countAfterSeparator
                ? $"Unexpected argument '{arguments[0]}'"
                : "The name of the lock or the command is missing";
        throw new CommandException($"{cause}. Use 'ordo lock NAME -- COMMAND'.", CommandException.UsageExitCode);
    }
}
