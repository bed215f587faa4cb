using Ordo.Systems.Shared;
using Ordo.Systems.Shared.Hosting;

namespace Ordo.Systems.Sequencer;

internal enum ServerPlacement
{
    InThisProcess,
    InChildProcesses,
    External,
}

/// <summary>Starts the sequencer, and its servers unless they are external.</summary>
internal sealed class SequencerLauncher(SequencerConfig config, SequencerDataDirectory data, Action<string> print)
{
    private const int MaxFlushThreads = 64;

    /// <summary>A server needs descriptors for its port, its journal and both ends of its connection.</summary>
    private const int DescriptorsPerServer = 6;

    public async Task RunAsync(ServerPlacement placement, CancellationToken stop)
    {
        FileDescriptorCheck.EnsureSufficient(DescriptorsPerServer * config.ServerCount, config.ServerCount);
        using var journal = data.OpenSequencer(
            config.ServerPorts,
            areAllServersRunning: placement != ServerPlacement.External,
            out var node
        );
        using var clients = SequencerHost.CreateClientListener(config.SequencerAddress);
        var sequencer = new SequencerHost(node, journal, config.ServerAddresses, print);
        var running = placement switch
        {
            ServerPlacement.InThisProcess => RunWithInProcessServersAsync(RunSequencerAsync, stop),
            ServerPlacement.InChildProcesses => RunWithChildProcessesAsync(RunSequencerAsync, stop),
            _ => RunSequencerAsync(stop),
        };
        await running;

        Task RunSequencerAsync(CancellationToken token) => sequencer.RunAsync(clients, token);
    }

    private Task RunWithInProcessServersAsync(Func<CancellationToken, Task> runSequencer, CancellationToken stop)
    {
        // A flush blocks a thread of the pool. Without extra threads, the servers would flush one after another.
        ThreadPool.GetMinThreads(out var workerThreads, out var ioThreads);
        ThreadPool.SetMinThreads(workerThreads + Math.Min(config.ServerCount, MaxFlushThreads), ioThreads);

        List<Func<CancellationToken, Task>> servers = [];
        foreach (var address in config.ServerAddresses)
        {
            servers.Add(token => DeliveryServerHost.RunAsync(address, data, print, token));
        }

        return TaskGroup.RunUntilAnyEndsAsync([.. servers, runSequencer], stop);
    }

    private async Task RunWithChildProcessesAsync(Func<CancellationToken, Task> runSequencer, CancellationToken stop)
    {
        KestrelHost.EnsurePortsFree(config.ServerAddresses);
        var commands = config.ServerAddresses.Select(address =>
            (string[])["systems", "sequencer", "server", $"{address}", "--data", data.RootPath]
        );
        await using var children = new ServerProcessGroup(commands, (_, line) => print(line));
        await children.WaitUntilStartedAsync(stop);
        await runSequencer(stop);
    }
}
