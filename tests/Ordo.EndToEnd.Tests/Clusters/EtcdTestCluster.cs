using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Ordo.EndToEnd.Tests.Clusters;

/// <summary>A cluster of one or more servers that run the installed etcd.</summary>
internal sealed class EtcdTestCluster : IAsyncDisposable
{
    private const int PortsPerServer = 2;

    private readonly TemporaryFolder _folder = new();
    private readonly TestChildProcess?[] _serverProcesses;
    private readonly int _basePort;
    private readonly bool _usesTls;
    private readonly long _quotaBytes;
    private string _dataDirectoryPrefix = "data";
    private string _etcdctlUserAndPassword = "";

    private EtcdTestCluster(int serverCount, bool isSecure, long quotaBytes)
    {
        _quotaBytes = quotaBytes;
        _usesTls = isSecure;
        if (isSecure)
        {
            SelfSignedCertificate.GeneratePemFiles(_folder.Path);
        }

        _serverProcesses = new TestChildProcess?[serverCount];
        _basePort = TestPortAllocator.AllocateTcpRange(PortsPerServer * serverCount);
    }

    public string CommaSeparatedClientEndpoints =>
        string.Join(
            ',',
            Enumerable
                .Range(0, _serverProcesses.Length)
                .Select(server => _usesTls ? GetListenClientUrl(server) : GetListenClientAddress(server))
        );

    /// <summary>The certificate that the servers present and also require from clients.</summary>
    public string CertificatePath => Path.Combine(_folder.Path, "certificate.pem");

    public string PrivateKeyPath => Path.Combine(_folder.Path, "key.pem");

    /// <summary>Starts the servers. etcd is a <see cref="Prerequisite"/> of the test.</summary>
    /// <param name="isSecure">Whether the servers require mutual TLS.</param>
    /// <param name="quotaBytes">The storage quota of each server, or 0 for the default of etcd.</param>
    public static async Task<EtcdTestCluster> StartAsync(
        int serverCount = 1,
        bool isSecure = false,
        long quotaBytes = 0
    )
    {
        Prerequisite.RequirePrograms("etcd", "etcdctl");
        var etcd = new EtcdTestCluster(serverCount, isSecure, quotaBytes);
        for (var server = 0; server < serverCount; server++)
        {
            etcd.StartServer(server);
        }

        await etcd.WaitUntilReadyAsync();
        return etcd;
    }

    /// <summary>Configures an Ordo cluster to use this etcd from its next start.</summary>
    /// <param name="settings">Additional settings for the <c>etcd</c> section.</param>
    public void ConfigureAsOrdoBackend(OrdoServeCluster cluster, params (string Key, JsonNode Value)[] settings)
    {
        cluster.DeleteExternalState = () => RunEtcdctlWithRetryAsync("del", "--prefix", "");
        var path = Path.Combine(cluster.WorkingDirectory, "ordo.json");
        var file = JsonNode.Parse(File.ReadAllText(path))!;
        file["backend"] = "etcd";
        file["etcd"] = new JsonObject(
            settings
                .Select(setting => KeyValuePair.Create(setting.Key, (JsonNode?)setting.Value))
                .Append(new("servers", CommaSeparatedClientEndpoints))
        );
        File.WriteAllText(path, file.ToJsonString());
    }

    /// <summary>Runs <c>etcdctl</c> and returns its output. Retries on failure, such as during an election.</summary>
    public async Task<IReadOnlyList<string>> RunEtcdctlWithRetryAsync(params string[] arguments)
    {
        ProcessResult? result = null;
        await Eventually.TrueAsync(
            () => $"etcdctl {string.Join(' ', arguments)}: {string.Join(' ', result!.ErrorLines)}",
            async () =>
                (result = await RunEtcdctlOnceAsync(arguments)).ExitCode == 0
                || (
                    arguments is ["compact", ..]
                    && result.ErrorLines.Any(line => line.Contains("has been compacted", StringComparison.Ordinal))
                )
        );
        return result!.OutputLines;
    }

    /// <summary>
    /// Enables password authentication and creates two users. <paramref name="rootUser"/> has full access.
    /// <paramref name="clusterUser"/> can access only the keys that start with <paramref name="prefix"/>.
    /// </summary>
    public async Task CreateUsersAndEnableAuthAsync(string rootUser, string clusterUser, string prefix)
    {
        await RunEtcdctlWithRetryAsync("user", "add", rootUser);
        await RunEtcdctlWithRetryAsync("user", "grant-role", rootUser.Split(':')[0], "root");
        await RunEtcdctlWithRetryAsync("role", "add", "cluster");
        await RunEtcdctlWithRetryAsync("role", "grant-permission", "cluster", "--prefix=true", "readwrite", prefix);
        await RunEtcdctlWithRetryAsync("user", "add", clusterUser);
        await RunEtcdctlWithRetryAsync("user", "grant-role", clusterUser.Split(':')[0], "cluster");
        await RunEtcdctlWithRetryAsync("auth", "enable");
        _etcdctlUserAndPassword = rootUser;
    }

    /// <summary>Overwrites a key until the history exceeds the storage quota.</summary>
    public Task FillUntilNoSpaceAlarmAsync(string key) => Eventually.TrueAsync("etcd has no space", async () =>
        {
            var result = await RunEtcdctlOnceAsync("put", key, new string('x', 100_000));
            return result.ErrorLines.Any(line => line.Contains("space exceeded", StringComparison.Ordinal));
        });

    public Task WaitUntilReadyAsync() => RunEtcdctlWithRetryAsync("get", "x");

    public async Task WaitForNextWriteAsync(string key)
    {
        await using var watch = StartEtcdctl("watch", key);
        await watch.WaitForOutputLineAsync(line => line == "PUT");
    }

    private async Task<ProcessResult> RunEtcdctlOnceAsync(params string[] arguments)
    {
        await using var etcdctl = StartEtcdctl(arguments);
        etcdctl.CloseInput();
        return await etcdctl.WaitForResultAsync();
    }

    private TestChildProcess StartEtcdctl(params string[] arguments)
    {
        string[] tls = _usesTls
            ? ["--cacert", CertificatePath, "--cert", CertificatePath, "--key", PrivateKeyPath]
            : [];
        string[] user = _etcdctlUserAndPassword.Length > 0 ? ["--user", _etcdctlUserAndPassword] : [];
        return TestChildProcess.Start(
            _folder.Path,
            "etcdctl",
            ["--endpoints", CommaSeparatedClientEndpoints, .. tls, .. user, .. arguments],
            environment: new Dictionary<string, string> { ["ETCDCTL_API"] = "3" }
        );
    }

    public async Task<long> GetLatestRevisionAsync() =>
        JsonDocument
            .Parse((await RunEtcdctlWithRetryAsync("get", "x", "-w", "json"))[0])
            .RootElement.GetProperty("header")
            .GetProperty("revision")
            .GetInt64();

    /// <summary>
    /// Returns whether old log entries have been deleted from etcd. The key <c>ordo/floor</c> holds the revision from
    /// which the log is retained. The log counts as trimmed if that revision has advanced and no log key is older.
    /// </summary>
    public async Task<bool> IsOrdoLogTrimmedAsync()
    {
        var floor = long.Parse(
            (await RunEtcdctlWithRetryAsync("get", "--print-value-only", "ordo/floor"))[0],
            CultureInfo.InvariantCulture
        );
        var oldest = JsonNode.Parse(
            (
                await RunEtcdctlWithRetryAsync(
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
        await _serverProcesses[server]!.DisposeAsync();
        _serverProcesses[server] = null;
    }

    public void StartServer(int server)
    {
        string GetPeerUrl(int index) => $"http://127.0.0.1:{_basePort + (PortsPerServer * index) + 1}";
        _serverProcesses[server] = TestChildProcess.Start(
            _folder.Path,
            "etcd",
            [
                "--name",
                $"s{server}",
                "--data-dir",
                $"{_dataDirectoryPrefix}-{server}",
                $"--quota-backend-bytes={_quotaBytes}",
                "--log-level",
                "error",
                "--listen-client-urls",
                GetListenClientUrl(server),
                "--advertise-client-urls",
                GetListenClientUrl(server),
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
                string.Join(
                    ',',
                    Enumerable.Range(0, _serverProcesses.Length).Select(peer => $"s{peer}={GetPeerUrl(peer)}")
                ),
            ]
        );
    }

    /// <summary>Restores a single-server cluster from a file written by <c>snapshot save</c>.</summary>
    public async Task RestartFromSnapshotAsync(string snapshot)
    {
        await KillServerAsync(0);
        _dataDirectoryPrefix = "restored";
        await RunEtcdctlWithRetryAsync(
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
        foreach (var server in _serverProcesses)
        {
            await (server?.DisposeAsync() ?? default);
        }

        _folder.Dispose();
    }

    private string GetListenClientUrl(int server) =>
        $"{(_usesTls ? "https" : "http")}://{GetListenClientAddress(server)}";

    private string GetListenClientAddress(int server) => $"127.0.0.1:{_basePort + (PortsPerServer * server)}";
}
