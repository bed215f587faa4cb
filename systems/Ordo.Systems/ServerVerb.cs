using System.CommandLine;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Systems;

/// <summary>What the verb of every server does alike.</summary>
public static class ServerVerb
{
    /// <summary>Lets a verb run until Ctrl-C, or until the process ends that started it.</summary>
    public static void SetServer(this Verb verb, Func<ParseResult, CancellationToken, Task> run)
    {
        var child = ParentPipe.CreateOption();
        verb.Add(child);
        verb.SetAction(
            async (parsed, _) =>
            {
                var isChild = parsed.GetValue(child);
                using var signals = new StopSignals(leavesTerminalToParent: isChild);
                using var stop = CancellationTokenSource.CreateLinkedTokenSource(
                    signals.Token,
                    ParentPipe.Watch(isChild)
                );
                try
                {
                    await run(parsed, stop.Token);
                    return 0;
                }
                catch (OperationCanceledException) when (stop.IsCancellationRequested)
                {
                    return 0;
                }
                catch (ChildFailedException failure) when (failure.End.HasToldWhy)
                {
                    return failure.ExitCode;
                }
                catch (OrdoException failure)
                {
                    throw new CommandException($"the cluster does not do its part: {failure.Message}");
                }
            }
        );
    }

    /// <summary>The verb <c>client</c>, which asks one server.</summary>
    public static Verb CreateClient(
        string description,
        string example,
        Func<HostAndPort, TextWriter, CancellationToken, Task> ask
    )
    {
        var host = new Argument<string>("HOST") { Description = "The server's address." };
        var port = VerbOptions.Port("Its port for clients.");
        var verb = new Verb("client", description, example) { host, port };
        verb.SetAction(
            async (parsed, cancellation) =>
            {
                if (
                    !HostAndPort.TryCreate(
                        parsed.GetRequiredValue(host),
                        $"{parsed.GetRequiredValue(port)}",
                        out var server,
                        out var problem
                    )
                )
                {
                    throw new CommandException(problem, CommandException.Usage);
                }

                await ask(server, parsed.InvocationConfiguration.Output, cancellation);
                return 0;
            }
        );
        return verb;
    }
}
