using System.Collections.Concurrent;
using Ordo.CommandLine;
using Ordo.Server.Options;

namespace Ordo.Cli.Local;

/// <summary>
/// A new cluster of member processes, which end with this object, and with this process however it ends.
/// </summary>
internal sealed class TemporaryCluster(LocalClusterDirectory folder) : IAsyncDisposable
{
    /// <summary>
    /// How long a member may take until it is ready. Alone on a machine it takes a third of a second.
    /// </summary>
    private static readonly TimeSpan ReadyTimeout = TimeSpan.FromSeconds(60);

    private readonly MemberCommandLine _commandLine = folder.CreateMemberCommandLine();
    private readonly ConcurrentDictionary<int, MemberProcess> _processes = [];

    public IReadOnlyList<ClusterFileMember> Members => folder.ClusterFile.Members;

    /// <summary>
    /// Starts all members over an empty or missing directory, on free ports, and waits until each is ready.
    /// </summary>
    /// <param name="etcd">The servers of the etcd that orders; null when the members do that.</param>
    /// <exception cref="CommandException">A member does not start.</exception>
    public static async Task<TemporaryCluster> StartAsync(
        string directory,
        int members,
        CancellationToken stop,
        string? etcd = null
    )
    {
        var cluster = new TemporaryCluster(
            LocalClusterDirectory.OpenOrCreate(directory, members, ClusterPorts.FindFreeBasePort(members), etcd: etcd)
        );
        try
        {
            foreach (var member in cluster.Members)
            {
                cluster.StartMember(member);
            }

            await Task.WhenAll(cluster.Members.Select(member => cluster.WaitUntilMemberReadyAsync(member, stop)));
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>The process of a member; 0 while none runs.</summary>
    public int GetProcessId(ClusterFileMember member) =>
        _processes.TryGetValue(member.Id, out var process) ? process.ProcessId : 0;

    public string GetDataDirectory(ClusterFileMember member) => ClusterFile.GetDataDirectory(folder.ConfigPath, member);

    public void StartMember(ClusterFileMember member)
    {
        try
        {
            _processes[member.Id] = MemberProcess.Start(_commandLine, member, isQuiet: true);
        }
        catch (LocalMemberStartException failure)
        {
            throw new CommandException($"Member {member.Id} cannot be started: {failure.Message}");
        }
    }

    /// <summary>Kills a member's process, as a crash does, and waits until it is gone.</summary>
    public async Task KillMemberAsync(ClusterFileMember member)
    {
        _processes.TryRemove(member.Id, out var process);
        await process!.KillAsync();
        await process.DisposeAsync();
    }

    /// <summary>Asks a member's process to end, and waits until it has.</summary>
    public async Task StopMemberAsync(ClusterFileMember member)
    {
        _processes.TryRemove(member.Id, out var process);
        await process!.StopAsync();
        await process.DisposeAsync();
    }

    /// <summary>Waits until a member that was started says that it is ready.</summary>
    /// <exception cref="CommandException">It has ended, or takes too long.</exception>
    public async Task WaitUntilMemberReadyAsync(ClusterFileMember member, CancellationToken stop)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(stop);
        timeout.CancelAfter(ReadyTimeout);
        var exited = _processes[member.Id].ExitReasonTask;
        var ready = MemberReadiness.WaitUntilReadyAsync(member, timeout.Token);
        if (await Task.WhenAny(ready, exited) == exited)
        {
            var reason = await exited ?? MemberProcess.ExternalStopExitReason;
            if (MemberProcess.WasStoppedExternally(reason))
            {
                await MemberProcess.WaitForSignalPropagationAsync(stop);
            }

            await timeout.CancelAsync();
            stop.ThrowIfCancellationRequested();
            throw new CommandException($"Member {member.Id} ended at its start: {reason}.");
        }

        try
        {
            await ready;
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            throw new CommandException($"Member {member.Id} is not ready after {ReadyTimeout.TotalSeconds:0} s.");
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(
            _processes.Values.Select(async process =>
            {
                await process.StopAsync();
                await process.DisposeAsync();
            })
        );
        folder.Dispose();
    }
}
