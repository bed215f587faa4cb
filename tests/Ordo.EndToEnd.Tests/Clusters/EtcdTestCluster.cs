using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Ordo.EndToEnd.Tests.Clusters;

/// <summary>The distribution's etcd, as a team runs it already: one server, or some that agree.</summary>
internal sealed class EtcdTestCluster : IAsyncDisposable
{
    private const int PortsPerServer = 2;

    private readonly TemporaryFolder _folder = new();
    private readonly TestProcess?[] _processes;
    private readonly int _basePort;
    private readonly bool _usesTls;
    private string _dataDirectoryPrefix = "data";
    private string _etcdctlUser = "";

    private EtcdTestCluster(int serverCount, bool isSecure)
    {
        _usesTls = isSecure;
        if (isSecure)
        {
            SelfSignedCertificate.WriteTo(_folder.Path);
        }

        _processes = new TestProcess?[serverCount];
        _basePort = FreePorts.AllocateRange(PortsPerServer * serverCount);
    }

    /// <summary>Where clients reach them.</summary>
    public string ClientAddresses =>
        string.Join(
            ',',
            Enumerable
                .Range(0, _processes.Length)
                .Select(server => _usesTls ? GetClientUrl(server) : GetClientAddress(server))
        );

    /// <summary>The certificate that the servers show, and want to see; its key is beside it.</summary>
    public string CertificatePath => Path.Combine(_folder.Path, "certificate.pem");

    public string PrivateKeyPath => Path.Combine(_folder.Path, "key.pem");

    /// <summary>Starts so many servers; skips the test where there is no etcd.</summary>
    /// <param name="isSecure">Whether they speak TLS, and only to who shows their own certificate.</param>
    public static async Task<EtcdTestCluster> StartAsync(int serverCount = 1, bool isSecure = false)
    {
        Prerequisite.RequirePrograms("etcd", "etcdctl");
        var etcd = new EtcdTestCluster(serverCount, isSecure);
        for (var server = 0; server < serverCount; server++)
        {
            etcd.StartServer(server);
        }

        await etcd.WaitUntilReadyAsync();
        return etcd;
    }

    /// <summary>Has the members of a cluster that is not started yet use it.</summary>
    /// <param name="settings">More of the section <c>etcd</c>.</param>
    public void ConfigureAsBackend(OrdoServeCluster cluster, params (string Key, JsonNode Value)[] settings)
    {
        var path = Path.Combine(cluster.Folder, "ordo.json");
        var file = JsonNode.Parse(File.ReadAllText(path))!;
        file["backend"] = "etcd";
        file["etcd"] = new JsonObject(
            settings
                .Select(setting => KeyValuePair.Create(setting.Key, (JsonNode?)setting.Value))
                .Append(new("servers", ClientAddresses))
        );
        File.WriteAllText(path, file.ToJsonString());
    }

    /// <summary>Runs <c>etcdctl</c>, again when it has met an election, and gives what it printed.</summary>
    public async Task<IReadOnlyList<string>> RunEtcdctlAsync(params string[] arguments)
    {
        ProcessResult? result = null;
        await Eventually.TrueAsync(
            () => $"etcdctl {string.Join(' ', arguments)}: {string.Join(' ', result!.ErrorLines)}",
            async () =>
                (result = await TryRunEtcdctlAsync(arguments)).ExitCode == 0
                || (
                    arguments is ["compact", ..]
                    && result.ErrorLines.Any(line => line.Contains("has been compacted", StringComparison.Ordinal))
                )
        );
        return result!.OutputLines;
    }

    /// <summary>
    /// From now on it wants a user and a password. One may do everything, the other what a cluster needs below its
    /// prefix.
    /// </summary>
    public async Task EnableAuthAsync(string rootUser, string clusterUser, string prefix)
    {
        await RunEtcdctlAsync("user", "add", rootUser);
        await RunEtcdctlAsync("user", "grant-role", rootUser.Split(':')[0], "root");
        await RunEtcdctlAsync("role", "add", "cluster");
        await RunEtcdctlAsync("role", "grant-permission", "cluster", "--prefix=true", "readwrite", prefix);
        await RunEtcdctlAsync("user", "add", clusterUser);
        await RunEtcdctlAsync("user", "grant-role", clusterUser.Split(':')[0], "cluster");
        await RunEtcdctlAsync("auth", "enable");
        _etcdctlUser = rootUser;
    }

    public Task WaitUntilReadyAsync() => RunEtcdctlAsync("get", "x");

    private Task<ProcessResult> TryRunEtcdctlAsync(params string[] arguments)
    {
        string[] tls = _usesTls
            ? ["--cacert", CertificatePath, "--cert", CertificatePath, "--key", PrivateKeyPath]
            : [];
        string[] user = _etcdctlUser.Length > 0 ? ["--user", _etcdctlUser] : [];
        return TestProcess.RunAsync(
            _folder.Path,
            "etcdctl",
            ["--endpoints", ClientAddresses, .. tls, .. user, .. arguments],
            environment: new Dictionary<string, string> { ["ETCDCTL_API"] = "3" }
        );
    }

    /// <summary>The newest revision.</summary>
    public async Task<long> GetRevisionAsync() =>
        JsonDocument
            .Parse((await RunEtcdctlAsync("get", "x", "-w", "json"))[0])
            .RootElement.GetProperty("header")
            .GetProperty("revision")
            .GetInt64();

    /// <summary>
    /// Whether the log of the cluster below <c>ordo/</c> has lost its beginning: a floor was set, and no key is older.
    /// </summary>
    public async Task<bool> IsOrdoLogTrimmedAsync()
    {
        var floor = long.Parse(
            (await RunEtcdctlAsync("get", "--print-value-only", "ordo/floor"))[0],
            CultureInfo.InvariantCulture
        );
        var oldest = JsonNode.Parse(
            (
                await RunEtcdctlAsync(
                    "get",
                    "--prefix",
                    "ordo/log/",
                    "--keys-only",
                    "--sort-by",
                    "CREATE",
                    "--order",
                    "ASCEND",
                    "--limit",
                    "1",
                    "-w",
                    "json"
                )
            )[0]
        )!;
        return floor > 1 && (long)oldest["kvs"]![0]!["create_revision"]! >= floor;
    }

    public async Task KillServerAsync(int server)
    {
        await _processes[server]!.DisposeAsync();
        _processes[server] = null;
    }

    public void StartServer(int server)
    {
        string GetPeerUrl(int index) => $"http://127.0.0.1:{_basePort + (PortsPerServer * index) + 1}";
        _processes[server] = TestProcess.Start(
            _folder.Path,
            "etcd",
            [
                "--name",
                $"s{server}",
                "--data-dir",
                $"{_dataDirectoryPrefix}-{server}",
                "--log-level",
                "error",
                "--listen-client-urls",
                GetClientUrl(server),
                "--advertise-client-urls",
                GetClientUrl(server),
                .. (string[])(
                    _usesTls
                        ?
                        [
                            "--cert-file",
                            CertificatePath,
                            "--key-file",
                            PrivateKeyPath,
                            "--trusted-ca-file",
                            CertificatePath,
                            "--client-cert-auth",
                        ]
                        : []
                ),
                "--listen-peer-urls",
                GetPeerUrl(server),
                "--initial-advertise-peer-urls",
                GetPeerUrl(server),
                "--initial-cluster",
                string.Join(',', Enumerable.Range(0, _processes.Length).Select(peer => $"s{peer}={GetPeerUrl(peer)}")),
            ]
        );
    }

    /// <summary>Sets the only server back to a snapshot that <c>snapshot save</c> made.</summary>
    public async Task RestoreSnapshotAsync(string snapshot)
    {
        await KillServerAsync(0);
        _dataDirectoryPrefix = "restored";
        await RunEtcdctlAsync(
            "snapshot",
            "restore",
            snapshot,
            "--name",
            "s0",
            "--data-dir",
            $"{_dataDirectoryPrefix}-0",
            "--initial-cluster",
            $"s0=http://127.0.0.1:{_basePort + 1}",
            "--initial-advertise-peer-urls",
            $"http://127.0.0.1:{_basePort + 1}"
        );
        StartServer(0);
        await WaitUntilReadyAsync();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var server in _processes)
        {
            await (server?.DisposeAsync() ?? default);
        }

        _folder.Dispose();
    }

    private string GetClientUrl(int server) => $"{(_usesTls ? "https" : "http")}://{GetClientAddress(server)}";

    private string GetClientAddress(int server) => $"127.0.0.1:{_basePort + (PortsPerServer * server)}";
}
