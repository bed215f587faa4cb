using System.CommandLine;
using Ordo.CommandLine;

namespace Ordo.Systems.Shared;

/// <summary>Command-line behavior that the reference systems share.</summary>
internal static class ServerCommandHelpers
{
    /// <summary>Makes a command run until it receives a shutdown signal or its parent process exits.</summary>
    public static void SetRunUntilShutdownAction(
        this CliCommand command,
        Func<ParseResult, CancellationToken, Task> run
    )
    {
        var childOption = ParentWatcher.CreateExitOnStdinCloseOption();
        command.Add(childOption);
        command.SetAction(
            async (parseResult, _) =>
            {
                var isChild = parseResult.GetValue(childOption);
                using var signals = new ShutdownSignals(ignoreTerminalSignals: isChild);
                using var stop = CancellationTokenSource.CreateLinkedTokenSource(
                    signals.ShutdownToken,
                    ParentWatcher.CreateStdinClosedToken(isChild)
                );
                try
                {
                    await run(parseResult, stop.Token);
                    return 0;
                }
                catch (OperationCanceledException) when (stop.IsCancellationRequested)
                {
                    return 0;
                }
                catch (ChildStartupFailedException failure) when (failure.ExitInfo.HasReportedError)
                {
                    return failure.ExitCode;
                }
            }
        );
    }

    /// <summary>Creates a <c>client HOST PORT</c> command.</summary>
    public static CliCommand CreateClientCommand(
        string description,
        string example,
        Func<HostAndPort, TextWriter, CancellationToken, Task> runClient
    )
    {
        var host = new Argument<string>("HOST") { Description = "The server's address." };
        var port = CliOptions.PortArgument("The server's client port.");
        var command = new CliCommand("client", description, example) { host, port };
        command.SetAction(
            async (parseResult, cancellation) =>
            {
                if (
                    !HostAndPort.TryCreate(
                        parseResult.GetRequiredValue(host),
                        $"{parseResult.GetRequiredValue(port)}",
                        out var server,
                        out var error
                    )
                )
                {
                    throw new CommandException(error, CommandException.UsageExitCode);
                }

                await runClient(server, parseResult.InvocationConfiguration.Output, cancellation);
                return 0;
            }
        );
        return command;
    }
}
