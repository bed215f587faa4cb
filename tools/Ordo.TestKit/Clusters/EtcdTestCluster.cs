using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Ordo.TestKit;

/// <summary>A cluster of one or more servers that run the installed etcd.</summary>
public sealed class EtcdTestCluster : IAsyncDisposable
{
    private readonly TemporaryFolder _folder;
    private readonly EtcdServer[] _servers;
    private readonly ConcurrentDictionary<int, TestChildProcess> _serverProcesses = [];
    private readonly List<string> _options;
    private readonly IReadOnlyDictionary<string, string>? _environment;
    private readonly bool _usesTls;
    private string _etcdctlUserAndPassword = "";

    private EtcdTestCluster(
        TemporaryFolder folder,
        int serverCount,
        bool isSecure,
        string[] options,
        IReadOnlyDictionary<string, string>? environment = null
    )
    {
        _environment = environment;
        _folder = folder;
        _usesTls = isSecure;

        // The output is kept in memory, so only errors are logged. The default logger of etcd 3.4 ignores the level.
        _options = ["--logger=zap", "--log-level=error", .. options];
        if (isSecure)
        {
            SelfSignedCertificate.GeneratePemFiles(_folder.Path);
            _options.AddRange("--cert-file", CertificatePath, "--key-file", PrivateKeyPath);
            _options.AddRange("--trusted-ca-file", CertificatePath, "--client-cert-auth");
        }

        _servers = [.. Enumerable.Range(0, serverCount).Select(CreateServer)];
        for (var server = 0; server < serverCount; server++)
        {
            StartServer(server);
        }
    }

    public IReadOnlyList<EtcdServer> Servers => _servers;

    public IReadOnlyList<string> ClientEndpoints =>
        [.. _servers.Select(server => _usesTls ? server.ClientUrl : server.ClientAddress)];

    public string CommaSeparatedClientEndpoints => string.Join(',', ClientEndpoints);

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

        // A single server waits for up to an election timeout before it elects itself, and it cannot lose an election.
        string[] timing = serverCount == 1 ? ["--heartbeat-interval=20", "--election-timeout=100"] : [];
        string[] options = [$"--quota-backend-bytes={quotaBytes}", .. timing];
        var etcd = new EtcdTestCluster(new TemporaryFolder(), serverCount, isSecure, options);
        try
        {
            await etcd.WaitUntilReadyAsync();
            return etcd;
        }
        catch
        {
            await etcd.DisposeAsync();
            throw;
        }
    }

    /// <summary>Starts servers with the default timing of etcd, and does not wait for a leader.</summary>
    /// <param name="directory">A directory on the disk that should hold the data.</param>
    public static EtcdTestCluster StartForBenchmark(
        string directory,
        int serverCount,
        string[] options,
        IReadOnlyDictionary<string, string> environment
    )
    {
        Prerequisite.Require(Prerequisite.IsOnPath("etcd"), "the package etcd-server");
        return new EtcdTestCluster(new TemporaryFolder(directory), serverCount, isSecure: false, options, environment);
    }

    /// <summary>Waits until a server reports that it is the leader. The cluster must not use TLS.</summary>
    public async Task<EtcdServer> WaitForLeaderAsync(CancellationToken cancellationToken)
    {
        var leader = -1;
        await Eventually.TrueAsync(
            "etcd has a leader",
            async () =>
            {
                var isLeader = await Task.WhenAll(_servers.Select(IsLeaderAsync)).WaitAsync(cancellationToken);
                leader = Array.IndexOf(isLeader, true);
                return leader >= 0;
            },
            TimeSpan.FromMinutes(1)
        );
        return _servers[leader];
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
                .Append(new("servers", new JsonArray([.. ClientEndpoints.Select(server => JsonValue.Create(server))])))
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
            var result = await RunEtcdctlOnceAsync(["put", key, new string('x', 100_000)]);
            return result.ErrorLines.Any(line => line.Contains("space exceeded", StringComparison.Ordinal));
        });

    public async Task WaitUntilReadyAsync()
    {
        // etcdctl pauses for a second after a refused connection, so it runs only when the servers are listening.
        foreach (var server in _serverProcesses.Keys)
        {
            await Eventually.TrueAsync($"etcd server {server} is listening", () => IsListeningAsync(server));
        }

        await RunEtcdctlWithRetryAsync("get", "x");
    }

    public async Task WaitForNextWriteAsync(string key)
    {
        await using var watch = StartEtcdctl("watch", key);
        await watch.WaitForOutputLineAsync(line => line == "PUT");
    }

    /// <summary>Runs <c>etcdctl</c> once, with the given standard input.</summary>
    public async Task<ProcessResult> RunEtcdctlOnceAsync(string[] arguments, string input = "")
    {
        await using var etcdctl = StartEtcdctl(arguments);
        await etcdctl.WriteAndCloseInputAsync(input);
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
        await _serverProcesses[server].DisposeAsync();
        _serverProcesses.TryRemove(server, out _);
    }

    public void StartServer(int server)
    {
        string[] arguments = [.. _servers[server].GetArguments(_servers), .. _options];
        _serverProcesses[server] = TestChildProcess.Start(_folder.Path, "etcd", arguments, _environment);
    }

    /// <summary>Restores a single-server cluster from a file written by <c>snapshot save</c>.</summary>
    public async Task RestartFromSnapshotAsync(string snapshot)
    {
        await KillServerAsync(0);
        Directory.Delete(_servers[0].DataDirectory, recursive: true);
        string[] arguments = ["snapshot", "restore", snapshot, .. _servers[0].GetIdentityArguments(_servers)];
        (await RunEtcdctlOnceAsync(arguments)).AssertSuccess();
        StartServer(0);
        await WaitUntilReadyAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await TestChildProcess.DisposeAllAsync(_serverProcesses.Values);
        _folder.Dispose();
    }

    private static async Task<bool> IsLeaderAsync(EtcdServer server, int index)
    {
        using var client = new MemberHttpClient(index, server.ClientAddress);
        var response = await client.TrySendAsync(HttpMethod.Post, "v3/maintenance/status", new StringContent("{}"));
        return response is { StatusCode: HttpStatusCode.OK }
            && response.BodyJson.TryGetProperty("leader", out var leader)
            && leader.GetString() == response.BodyJson.GetProperty("header").GetProperty("member_id").GetString();
    }

    private async Task<bool> IsListeningAsync(int server)
    {
        _serverProcesses[server].ThrowIfExited();
        using var client = new TcpClient();
        try
        {
            await client.ConnectAsync(IPEndPoint.Parse(_servers[server].ClientAddress));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    private EtcdServer CreateServer(int index) =>
        new(
            $"s{index}",
            _folder[$"data-{index}"],
            $"{(_usesTls ? "https" : "http")}://127.0.0.1:{TestPortAllocator.AllocateTcp()}",
            $"http://127.0.0.1:{TestPortAllocator.AllocateTcp()}"
        );
}
