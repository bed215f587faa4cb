using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using Ordo.Cli.Local;
using Ordo.CommandLine;
using Ordo.Server.Options;

namespace Ordo.Benchmarks.Etcd;

/// <summary>
/// A new cluster of <c>etcd</c> processes on free ports. They end with this object, and at the latest with this
/// process.
/// </summary>
internal sealed class EtcdCluster : IAsyncDisposable
{
    private const string ExecutableName = "etcd";

    /// <summary>
    /// Runs etcd, tells its process id, and ends it when the standard input is closed: at the latest when we are gone.
    /// </summary>
    private const string SupervisorShellScript = """
        trap '' INT TERM HUP # Signals of the terminal are for us alone.
        exec 3<&0
        "$@" < /dev/null > /dev/null 2>&1 &
        echo "$!"
        read -r _ <&3
        kill -9 "$!" 2> /dev/null
        wait
        """;

    private readonly List<Process> _supervisorProcesses = [];
    private readonly List<int> _etcdProcessIds = [];

    private EtcdCluster(int memberCount) =>
        Members = ClusterFile.Create(memberCount, ClusterPorts.FindFreeBasePort(memberCount)).Members;

    /// <summary>Where the members are; clients connect to the API ports.</summary>
    public IReadOnlyList<ClusterFileMember> Members { get; }

    /// <summary>The client endpoints, separated by commas.</summary>
    public string Endpoints => string.Join(',', Members.Select(server => $"{server.Address}:{server.ApiPort}"));

    /// <summary>The processes of the members.</summary>
    public IReadOnlyList<int> EtcdProcessIds => _etcdProcessIds;

    /// <summary>Looks whether the program is there.</summary>
    /// <exception cref="CommandException">It is not.</exception>
    public static void ThrowIfNotInstalled()
    {
        var folders = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator);
        if (!folders.Any(folder => File.Exists(Path.Combine(folder, ExecutableName))))
        {
            throw new CommandException(
                "The program etcd is not in PATH: install it (package etcd-server on Debian) and start again."
            );
        }
    }

    /// <summary>Starts the processes; they find each other by themselves.</summary>
    /// <param name="directory">Where their data goes.</param>
    /// <param name="memberCount">How many.</param>
    public static async Task<EtcdCluster> StartAsync(string directory, int memberCount)
    {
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

    private static string GetClientUrl(ClusterFileMember member) => $"http://{member.Address}:{member.ApiPort}";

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
