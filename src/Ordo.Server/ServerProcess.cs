using System.Runtime.InteropServices;
using Ordo.Primitives;
using Ordo.Server.Metrics;
using Ordo.Server.Options;

namespace Ordo.Server;

/// <summary>Where a member listens.</summary>
/// <param name="MemberId">Its number.</param>
/// <param name="ApiAddress">Host and port of the API.</param>
/// <param name="PeerAddress">Host and port for the other members.</param>
internal sealed record ListenAddresses(int MemberId, string ApiAddress, string PeerAddress);

/// <summary>
/// One member as a process: it runs until a signal asks it to stop, or until the member cannot go on.
/// </summary>
internal static class ServerProcess
{
    /// <summary>How long the line that says where it listens waits: a start that fails at once says only why.</summary>
    private static readonly TimeSpan MaxWaitBeforeReportingAddresses = TimeSpan.FromSeconds(1);

    /// <summary>Runs a member until SIGTERM, SIGHUP, Ctrl-C or <paramref name="stop"/>.</summary>
    /// <param name="options">The configuration of the member.</param>
    /// <param name="onListening">Is told where the member listens, once it does.</param>
    /// <param name="stop">
    /// Asks it to stop. Whoever gives one decides about Ctrl-C, which a terminal sends to that process too.
    /// </param>
    /// <returns>The exit code: 0 after a stop, 1 after one line on stderr.</returns>
    public static async Task<int> RunAsync(
        OrdoMemberOptions options,
        Action<ListenAddresses> onListening,
        CancellationToken stop
    )
    {
        // The loggers are flushed by now, so the reason is the last line that the process prints.
        var failure = await ServeAsync(options, onListening, stop);
        return failure is null ? 0 : ReportFailure(options, failure);
    }

    /// <returns>Why the member failed, or null after a requested stop.</returns>
    private static async Task<string?> ServeAsync(
        OrdoMemberOptions options,
        Action<ListenAddresses> onListening,
        CancellationToken stop
    )
    {
        using var loggerFactory = ServerLogging.CreateLoggerFactory(options.LogLevel);
        var stopRequested = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, RequestStop);
        using var interrupt = PosixSignalRegistration.Create(
            PosixSignal.SIGINT,
            stop.CanBeCanceled ? IgnoreSignal : RequestStop
        );
        using var hangUp = PosixSignalRegistration.Create(PosixSignal.SIGHUP, RequestStop);
        await using var stopRegistration = stop.Register(() => stopRequested.TrySetResult());
        try
        {
            await using var traces = TraceExporter.Start(options);
            await using var server = OrdoServer.Build(options, loggerFactory);
            await server.StartAsync(CancellationToken.None); // A start is short; the stop follows it.
            await ReportListenAddressesAsync(options, server, onListening);

            await Task.WhenAny(stopRequested.Task, server.MemberStopReasonTask);
            await server.StopAsync();
            return await server.MemberStopReasonTask;
        }
        catch (ServerStartException failure)
        {
            return failure.Message;
        }

        void RequestStop(PosixSignalContext signal) => signal.Cancel = stopRequested.TrySetResult(); // A second signal ends the process at once.

        static void IgnoreSignal(PosixSignalContext signal) => signal.Cancel = true; // Whoever gave a token may want the member a moment longer.
    }

    /// <summary>Says where the member listens, which it does although it may be waiting for the others.</summary>
    private static async Task ReportListenAddressesAsync(
        OrdoMemberOptions options,
        OrdoServer server,
        Action<ListenAddresses> onListening
    )
    {
        await Task.WhenAny(
            server.MemberStartedTask,
            server.MemberStopReasonTask,
            Task.Delay(MaxWaitBeforeReportingAddresses)
        );
        if (!server.MemberStopReasonTask.IsCompleted)
        {
            var host = KestrelSetup.FormatHost(
                options.ListenAddress.Length > 0
                    ? options.SelfMemberEntry with
                    {
                        Address = options.ListenAddress,
                    }
                    : options.SelfMemberEntry
            );
            onListening(
                new ListenAddresses(
                    options.MemberId,
                    $"{host}:{options.SelfMemberEntry.ApiPort}",
                    $"{host}:{options.SelfMemberEntry.PeerPort}"
                )
            );
        }
    }

    private static int ReportFailure(OrdoMemberOptions options, string reason)
    {
        // A reason may name the member itself.
        var member = $"member {options.MemberId}";
        var line = reason.StartsWith(member + " ", StringComparison.OrdinalIgnoreCase) ? reason : $"{member}: {reason}";
        Console.Error.WriteLine($"ordo: {LineSanitizer.Sanitize(line)}");
        return 1;
    }
}
