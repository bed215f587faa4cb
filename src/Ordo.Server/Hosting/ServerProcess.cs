using System.Runtime.InteropServices;
using Ordo.Primitives;
using Ordo.Server.FlowControl;
using Ordo.Server.Metrics;
using Ordo.Server.Options;

namespace Ordo.Server;

/// <summary>The addresses on which a member listens, each as HOST:PORT.</summary>
/// <param name="ZooKeeperAddress">Null if the member has no ZooKeeper port.</param>
internal sealed record ListenAddresses(int MemberId, string ApiAddress, string PeerAddress, string? ZooKeeperAddress);

/// <summary>Runs a standalone member until it receives a signal to stop, or until it fails.</summary>
internal static class ServerProcess
{
    private const int FailureExitCode = 1;

    /// <summary>The systemd unit does not restart a member that exits with this code.</summary>
    private const int ClusterTerminatedExitCode = 3;

    /// <summary>
    /// How long the process waits for the member to start before it reports the listen addresses anyway. If the member
    /// fails within this time, the process prints only the error.
    /// </summary>
    private static readonly TimeSpan MaxWaitBeforeReportingAddresses = TimeSpan.FromSeconds(1);

    /// <summary>Runs a member until SIGTERM, SIGHUP, Ctrl-C or <paramref name="stop"/>.</summary>
    /// <param name="options">The configuration of the member.</param>
    /// <param name="onListening">Called once the ports are open.</param>
    /// <param name="stop">
    /// Stops the member. If this token can be canceled, Ctrl-C is ignored. The terminal also sends Ctrl-C to the parent
    /// process, which then decides when the member stops.
    /// </param>
    /// <returns>The exit code: 0 after a requested stop, 3 for a terminated cluster, and otherwise 1.</returns>
    public static async Task<int> RunAsync(
        OrdoMemberOptions options,
        Action<ListenAddresses> onListening,
        CancellationToken stop
    )
    {
        // Keep threads for the event loop and network I/O, even while all workers are busy.
        ThreadPool.GetMinThreads(out var workerThreads, out var ioThreads);
        ThreadPool.SetMinThreads(Math.Max(workerThreads, FairScheduler.DefaultMaxWorkers + 2), ioThreads);
        await using var trimTimer = NativeAllocator.StartReleasingFreedMemory(options.Clock);

        // ServeAsync flushes the loggers before it returns, so the failure is the last line that the process prints.
        if (await ServeAsync(options, onListening, stop) is not var (reason, exitCode))
        {
            return 0;
        }

        ReportFailure(options, reason);
        return exitCode;
    }

    /// <returns>Why the member failed, or null after a requested stop.</returns>
    private static async Task<(string Reason, int ExitCode)?> ServeAsync(
        OrdoMemberOptions options,
        Action<ListenAddresses> onListening,
        CancellationToken stop
    )
    {
        using var loggerFactory = ServerLogging.CreateLoggerFactory(options.LogLevel, options.LogFormat, options.Clock);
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
            await server.StartAsync(CancellationToken.None); // Startup is quick, so it need not be cancelable.
            await ReportListenAddressesAsync(options, server, onListening);
            ReleaseStartupGarbage();

            await Task.WhenAny(stopRequested.Task, server.MemberStopReasonTask);
            await server.StopAsync();
            return await server.MemberStopReasonTask is { } reason
                ? (reason, server.IsClusterTerminated ? ClusterTerminatedExitCode : FailureExitCode)
                : null;
        }
        catch (ServerStartException failure)
        {
            return (failure.Message, FailureExitCode);
        }

        // Only the first signal is intercepted. A second one terminates the process immediately.
        void RequestStop(PosixSignalContext signal) => signal.Cancel = stopRequested.TrySetResult();

        static void IgnoreSignal(PosixSignalContext signal) => signal.Cancel = true;
    }

    /// <summary>
    /// Returns the garbage of the startup to the system. An idle member would otherwise keep it for hours.
    /// </summary>
    private static void ReleaseStartupGarbage()
    {
        // This collection blocks all threads, which is brief only if the heap is small.
        const long maxHeapBytes = 32L * 1024 * 1024;
        if (GC.GetTotalMemory(forceFullCollection: false) < maxHeapBytes)
        {
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        }
    }

    /// <summary>Reports the listen addresses, even if the member is still waiting for other members.</summary>
    private static async Task ReportListenAddressesAsync(
        OrdoMemberOptions options,
        OrdoServer server,
        Action<ListenAddresses> onListening
    )
    {
        await Task.WhenAny(
            server.MemberStartedTask,
            server.MemberStopReasonTask,
            Task.Delay(MaxWaitBeforeReportingAddresses, options.Clock)
        );
        if (!server.MemberStopReasonTask.IsCompleted)
        {
            var self = options.SelfMemberEntry;
            var listener = options.ListenAddress.Length > 0 ? self with { Address = options.ListenAddress } : self;
            var host = listener.UrlHost;
            onListening(
                new ListenAddresses(
                    options.MemberId,
                    $"{host}:{options.SelfMemberEntry.ApiPort}",
                    $"{host}:{options.SelfMemberEntry.PeerPort}",
                    options.SelfMemberEntry.ZooKeeperPort > 0 ? $"{host}:{options.SelfMemberEntry.ZooKeeperPort}" : null
                )
            );
        }
    }

    private static void ReportFailure(OrdoMemberOptions options, string reason)
    {
        // Add the prefix "member N" unless the reason already starts with it.
        var member = $"member {options.MemberId}";
        var line = reason.StartsWith(member + " ", StringComparison.OrdinalIgnoreCase) ? reason : $"{member}: {reason}";
        Console.Error.WriteLine($"ordo: {LineSanitizer.Sanitize(line)}");
    }
}
