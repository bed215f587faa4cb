using System.Runtime.InteropServices;
using Ordo.Primitives;
using Ordo.Server.Metrics;
using Ordo.Server.Options;

namespace Ordo.Server;

/// <summary>Where a member listens.</summary>
/// <param name="Member">Its number.</param>
/// <param name="Api">Host and port of the API.</param>
/// <param name="Peers">Host and port for the other members.</param>
internal sealed record Listening(int Member, string Api, string Peers);

/// <summary>
/// One member as a process: it runs until a signal asks it to stop, or until the member cannot go on.
/// </summary>
internal static class ServerProcess
{
    /// <summary>How long the line that says where it listens waits: a start that fails at once says only why.</summary>
    private static readonly TimeSpan StartLimit = TimeSpan.FromSeconds(1);

    /// <summary>Runs a member until SIGTERM, SIGHUP, Ctrl-C or <paramref name="stop"/>.</summary>
    /// <param name="options">The configuration of the member.</param>
    /// <param name="listens">Is told where the member listens, once it does.</param>
    /// <param name="stop">
    /// Asks it to stop. Whoever gives one decides about Ctrl-C, which a terminal sends to that process too.
    /// </param>
    /// <returns>The exit code: 0 after a stop, 1 after one line on stderr.</returns>
    public static async Task<int> RunAsync(OrdoMemberOptions options, Action<Listening> listens, CancellationToken stop)
    {
        // The loggers are flushed by now, so the reason is the last line that the process prints.
        var failure = await ServeAsync(options, listens, stop);
        return failure is null ? 0 : Fail(options, failure);
    }

    /// <returns>Why the member failed, or null after a requested stop.</returns>
    private static async Task<string?> ServeAsync(
        OrdoMemberOptions options,
        Action<Listening> listens,
        CancellationToken stop
    )
    {
        using var loggers = ServerLogging.Create(options.LogLevel);
        var asked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Ask);
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, stop.CanBeCanceled ? Ignore : Ask);
        using var hangUp = PosixSignalRegistration.Create(PosixSignal.SIGHUP, Ask);
        await using var told = stop.Register(() => asked.TrySetResult());
        try
        {
            await using var traces = TraceExport.Start(options);
            await using var server = OrdoServer.Build(options, loggers);
            await server.StartAsync(CancellationToken.None); // A start is short; the stop follows it.
            await TellWhereAsync(options, server, listens);

            await Task.WhenAny(asked.Task, server.Ended);
            await server.StopAsync();
            return await server.Ended;
        }
        catch (ServerStartException failure)
        {
            return failure.Message;
        }

        void Ask(PosixSignalContext signal) => signal.Cancel = asked.TrySetResult(); // A second signal ends the process at once.

        static void Ignore(PosixSignalContext signal) => signal.Cancel = true; // Whoever gave a token may want the member a moment longer.
    }

    /// <summary>Says where the member listens, which it does although it may be waiting for the others.</summary>
    private static async Task TellWhereAsync(OrdoMemberOptions options, OrdoServer server, Action<Listening> listens)
    {
        await Task.WhenAny(server.Running, server.Ended, Task.Delay(StartLimit));
        if (!server.Ended.IsCompleted)
        {
            var host = Ports.HostOf(
                options.Listen.Length > 0 ? options.Self with { Address = options.Listen } : options.Self
            );
            listens(new Listening(options.Member, $"{host}:{options.Self.ApiPort}", $"{host}:{options.Self.PeerPort}"));
        }
    }

    private static int Fail(OrdoMemberOptions options, string reason)
    {
        // A reason may name the member itself.
        var member = $"member {options.Member}";
        var line = reason.StartsWith(member + " ", StringComparison.OrdinalIgnoreCase) ? reason : $"{member}: {reason}";
        Console.Error.WriteLine($"ordo: {PlainLine.Of(line)}");
        return 1;
    }
}
