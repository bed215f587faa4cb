using System.Collections.Concurrent;
using Ordo.CommandLine;
using Ordo.Server.Options;

namespace Ordo.Cli.Local;

/// <summary>
/// A new cluster of child processes. They stop on disposal, or when this process exits for any reason.
/// </summary>
internal sealed class TemporaryCluster(LocalClusterDirectory folder, string? executable = null) : IAsyncDisposable
{
    /// <summary>How long a member may take to become ready. On an idle machine, it needs about 0.3 seconds.</summary>
    private static readonly TimeSpan ReadyTimeout = TimeSpan.FromSeconds(60);

    private readonly ConcurrentDictionary<int, MemberProcess> _processes = [];

    public IReadOnlyList<ClusterFileMember> Members => folder.ClusterFile.Members;

    /// <summary>
    /// Starts all members in an empty or missing directory on free ports, and waits until they are ready.
    /// </summary>
    /// <param name="etcd">The etcd endpoints, or null for the Raft backend.</param>
    /// <param name="executable">The build of <c>ordo</c> that the members run, or null for this program.</param>
    /// <exception cref="CommandException">A member does not start.</exception>
    public static async Task<TemporaryCluster> StartAsync(
        string directory,
        int members,
        CancellationToken stop,
        string? etcd = null,
        string? executable = null
    )
    {
        var cluster = new TemporaryCluster(
            LocalClusterDirectory.OpenOrCreate(directory, members, ClusterPorts.FindFreeBasePort(members), etcd: etcd),
            executable
        );
        try
        {
            await cluster.StartAllMembersAsync(stop);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>Starts all members, and waits until they are ready.</summary>
    public Task StartAllMembersAsync(CancellationToken stop)
    {
        foreach (var member in Members)
        {
            StartMember(member);
        }

        return LocalClusterInitializer.RunAsync(
            folder,
            token => Task.WhenAll(Members.Select(member => WaitUntilMemberReadyAsync(member, token))),
            stop
        );
    }

    /// <summary>Returns the process ID of a member, or 0 if it is not running.</summary>
    public int GetProcessId(ClusterFileMember member) =>
        _processes.TryGetValue(member.Id, out var process) ? process.ProcessId : 0;

    public string GetDataDirectory(ClusterFileMember member) => ClusterFile.GetDataDirectory(folder.ConfigPath, member);

    public void StartMember(ClusterFileMember member)
    {
        var commandLine = new MemberCommandLine(folder.ConfigPath, folder.LoadMemberOptions(member).DiskBytes);
        _processes[member.Id] = new MemberProcess(commandLine, member, isQuiet: true, executable);
    }

    /// <summary>Kills a member to simulate a crash, and waits until it has exited.</summary>
    public async Task KillMemberAsync(ClusterFileMember member)
    {
        _processes.TryRemove(member.Id, out var process);
        await process!.KillAsync();
        await process.DisposeAsync();
    }

    /// <summary>Waits until a started member passes its readiness check.</summary>
    /// <exception cref="CommandException">The member exited, or the wait timed out.</exception>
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
            throw new CommandException($"Member {member.Id} exited during startup: {reason}.");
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
