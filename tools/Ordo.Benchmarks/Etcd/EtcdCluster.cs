using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using Grpc.Core;
using Grpc.Net.Client;
using Ordo.Cli.Local;
using Ordo.CommandLine;
using Ordo.Server.Backends.Etcd;
using Ordo.Server.Options;

namespace Ordo.Benchmarks.Etcd;

/// <summary>
/// A temporary cluster of <c>etcd</c> processes on free ports. They end when the benchmark disposes the cluster or when
/// this process exits.
/// </summary>
internal sealed class EtcdCluster : IAsyncDisposable
{
    private const string ExecutableName = "etcd";

    /// <summary>
    /// Starts etcd, prints its process ID, and kills etcd when standard input closes. A crash of the benchmark closes
    /// that input, so etcd is never left running.
    /// </summary>
    private const string SupervisorShellScript = """
        trap '' INT TERM HUP # Only the benchmark process handles these signals.
        exec 3<&0
        "$@" < /dev/null > /dev/null 2>&1 &
        echo "$!"
        read -r _ <&3
        kill -9 "$!" 2> /dev/null
        wait
        """;

    private static readonly TimeSpan ElectionTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan LeaderPollInterval = TimeSpan.FromMilliseconds(50);

    private readonly List<Process> _supervisorProcesses = [];
    private readonly List<int> _etcdProcessIds = [];

    private EtcdCluster(int memberCount) =>
        Members = ClusterFile.Create(memberCount, ClusterPorts.FindFreeBasePort(memberCount)).Members;

    /// <summary>The addresses of the members. Clients connect to the API ports.</summary>
    public IReadOnlyList<ClusterFileMember> Members { get; }

    /// <summary>The client endpoints, separated by commas.</summary>
    public string Endpoints => string.Join(',', Members.Select(server => $"{server.Address}:{server.ApiPort}"));

    public IReadOnlyList<int> EtcdProcessIds => _etcdProcessIds;

    /// <summary>Checks that etcd is on the <c>PATH</c>.</summary>
    /// <exception cref="CommandException">etcd was not found.</exception>
    private static void ThrowIfNotInstalled()
    {
        var folders = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator);
        if (!folders.Any(folder => File.Exists(Path.Combine(folder, ExecutableName))))
        {
            throw new CommandException(
                "etcd was not found in PATH. Install it (package etcd-server on Debian) and try again."
            );
        }
    }

    /// <summary>Starts the processes without waiting for a leader.</summary>
    /// <param name="directory">The parent of the members' data directories.</param>
    /// <param name="memberCount">The number of members.</param>
    public static async Task<EtcdCluster> StartAsync(string directory, int memberCount)
    {
        ThrowIfNotInstalled();
        var cluster = new EtcdCluster(memberCount);
        try
        {
            foreach (var member in cluster.Members)
            {
                await cluster.StartMemberAsync(member, Path.Combine(directory, $"etcd-{member.Id}"));
            }

            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>Waits until a member reports that it leads.</summary>
    public async Task<ClusterFileMember> FindLeaderAsync(CancellationToken stop)
    {
        var deadline = DateTime.UtcNow + ElectionTimeout;
        for (var attempt = 0; DateTime.UtcNow < deadline; attempt++)
        {
            var member = Members[attempt % Members.Count];
            using var channel = GrpcChannel.ForAddress(GetClientUrl(member));
            try
            {
                var status = await new Maintenance.MaintenanceClient(channel).StatusAsync(
                    new StatusRequest(),
                    deadline: deadline,
                    cancellationToken: stop
                );
                if (status.Leader == status.Header.MemberId)
                {
                    return member;
                }
            }
            catch (RpcException)
            {
                // A process that has just started may not be listening yet.
            }

            await Task.Delay(LeaderPollInterval, stop);
        }

        throw new CommandException($"etcd has no leader after {ElectionTimeout.TotalSeconds:0} s.");
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        foreach (var supervisor in _supervisorProcesses)
        {
            supervisor.StandardInput.Close();
            await supervisor.WaitForExitAsync();
            supervisor.Dispose();
        }
    }

    private static string GetMemberName(ClusterFileMember member) => $"member-{member.Id}";

    public static string GetClientUrl(ClusterFileMember member) => $"http://{member.Address}:{member.ApiPort}";

    private static string GetPeerUrl(ClusterFileMember member) => $"http://{member.Address}:{member.PeerPort}";

    private async Task StartMemberAsync(ClusterFileMember member, string dataDirectory)
    {
        string[] arguments =
        [
            "-c",
            SupervisorShellScript,
            "sh",
            ExecutableName,
            "--name",
            GetMemberName(member),
            "--data-dir",
            dataDirectory,
            "--listen-client-urls",
            GetClientUrl(member),
            "--advertise-client-urls",
            GetClientUrl(member),
            "--listen-peer-urls",
            GetPeerUrl(member),
            "--initial-advertise-peer-urls",
            GetPeerUrl(member),
            "--initial-cluster",
            string.Join(',', Members.Select(peer => $"{GetMemberName(peer)}={GetPeerUrl(peer)}")),
            "--initial-cluster-state",
            "new",
        ];
        try
        {
            var supervisor = Process.Start(
                new ProcessStartInfo("/bin/sh", arguments)
                {
                    UseShellExecute = false,
                    RedirectStandardInput = true,
                    RedirectStandardOutput = true,
                }
            )!;
            _supervisorProcesses.Add(supervisor);
            _etcdProcessIds.Add(
                int.Parse(
                    await supervisor.StandardOutput.ReadLineAsync() ?? "",
                    NumberStyles.None,
                    CultureInfo.InvariantCulture
                )
            );
        }
        catch (Exception failure) when (failure is Win32Exception or FormatException)
        {
            throw new CommandException($"etcd cannot be started: {failure.Message}");
        }
    }
}
