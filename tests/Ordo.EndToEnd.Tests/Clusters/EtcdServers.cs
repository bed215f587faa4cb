using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Ordo.EndToEnd.Tests.Clusters;

/// <summary>The distribution's etcd, as a team runs it already: one server, or some that agree.</summary>
internal sealed class EtcdServers : IAsyncDisposable
{
    private const int PortsPerServer = 2;

    private readonly TemporaryFolder _folder = new();
    private readonly RunningProgram?[] _running;
    private readonly int _port;
    private readonly bool _isSecure;
    private string _data = "data";
    private string _user = "";

    private EtcdServers(int servers, bool isSecure)
    {
        _isSecure = isSecure;
        if (isSecure)
        {
            SelfSigned.WriteTo(_folder.Path);
        }

        _running = new RunningProgram?[servers];
        _port = FreePorts.Range(PortsPerServer * servers);
    }

    /// <summary>Where clients reach them.</summary>
    public string Addresses =>
        string.Join(
            ',',
            Enumerable.Range(0, _running.Length).Select(server => _isSecure ? UrlOf(server) : AddressOf(server))
        );

    /// <summary>The certificate that the servers show, and want to see; its key is beside it.</summary>
    public string Certificate => Path.Combine(_folder.Path, "certificate.pem");

    public string Key => Path.Combine(_folder.Path, "key.pem");

    /// <summary>Starts so many servers; skips the test where there is no etcd.</summary>
    /// <param name="isSecure">Whether they speak TLS, and only to who shows their own certificate.</param>
    public static async Task<EtcdServers> StartAsync(int servers = 1, bool isSecure = false)
    {
        Prerequisite.RequirePrograms("etcd", "etcdctl");
        var etcd = new EtcdServers(servers, isSecure);
        for (var server = 0; server < servers; server++)
        {
            etcd.Start(server);
        }

        await etcd.AnswersAsync();
        return etcd;
    }

    /// <summary>Has the members of a cluster that is not started yet use it.</summary>
    /// <param name="settings">More of the section <c>etcd</c>.</param>
    public void Order(ServedCluster cluster, params (string Key, JsonNode Value)[] settings)
    {
        var path = Path.Combine(cluster.Folder, "ordo.json");
        var file = JsonNode.Parse(File.ReadAllText(path))!;
        file["order"] = "etcd";
        file["etcd"] = new JsonObject(
            settings
                .Select(setting => KeyValuePair.Create(setting.Key, (JsonNode?)setting.Value))
                .Append(new("servers", Addresses))
        );
        File.WriteAllText(path, file.ToJsonString());
    }

    /// <summary>Runs <c>etcdctl</c>, again when it has met an election, and gives what it printed.</summary>
    public async Task<IReadOnlyList<string>> RunAsync(params string[] words)
    {
        Finished? run = null;
        await Until.TrueAsync(
            () => $"etcdctl {string.Join(' ', words)}: {string.Join(' ', run!.Errors)}",
            async () =>
                (run = await TryAsync(words)).ExitCode == 0
                || (
                    words is ["compact", ..]
                    && run.Errors.Any(line => line.Contains("has been compacted", StringComparison.Ordinal))
                )
        );
        return run!.Output;
    }

    /// <summary>
    /// From now on it wants a user and a password. One may do everything, the other what a cluster needs below its
    /// prefix.
    /// </summary>
    public async Task RequireUserAsync(string all, string one, string prefix)
    {
        await RunAsync("user", "add", all);
        await RunAsync("user", "grant-role", all.Split(':')[0], "root");
        await RunAsync("role", "add", "cluster");
        await RunAsync("role", "grant-permission", "cluster", "--prefix=true", "readwrite", prefix);
        await RunAsync("user", "add", one);
        await RunAsync("user", "grant-role", one.Split(':')[0], "cluster");
        await RunAsync("auth", "enable");
        _user = all;
    }

    public Task AnswersAsync() => RunAsync("get", "x");

    private Task<Finished> TryAsync(params string[] words)
    {
        string[] tls = _isSecure ? ["--cacert", Certificate, "--cert", Certificate, "--key", Key] : [];
        string[] user = _user.Length > 0 ? ["--user", _user] : [];
        return RunningProgram.RunAsync(
            _folder.Path,
            "etcdctl",
            ["--endpoints", Addresses, .. tls, .. user, .. words],
            environment: new Dictionary<string, string> { ["ETCDCTL_API"] = "3" }
        );
    }

    /// <summary>The newest revision.</summary>
    public async Task<long> RevisionAsync() =>
        JsonDocument
            .Parse((await RunAsync("get", "x", "-w", "json"))[0])
            .RootElement.GetProperty("header")
            .GetProperty("revision")
            .GetInt64();

    /// <summary>
    /// Whether the log of the cluster below <c>ordo/</c> has lost its beginning: a floor was set, and no key is older.
    /// </summary>
    public async Task<bool> IsCutAsync()
    {
        var floor = long.Parse(
            (await RunAsync("get", "--print-value-only", "ordo/floor"))[0],
            CultureInfo.InvariantCulture
        );
        var oldest = JsonNode.Parse(
            (
                await RunAsync(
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

    public async Task KillAsync(int server)
    {
        await _running[server]!.DisposeAsync();
        _running[server] = null;
    }

    public void Start(int server)
    {
        string Peer(int of) => $"http://127.0.0.1:{_port + (PortsPerServer * of) + 1}";
        _running[server] = RunningProgram.Start(
            _folder.Path,
            "etcd",
            [
                "--name",
                $"s{server}",
                "--data-dir",
                $"{_data}-{server}",
                "--log-level",
                "error",
                "--listen-client-urls",
                UrlOf(server),
                "--advertise-client-urls",
                UrlOf(server),
                .. (string[])(
                    _isSecure
                        ?
                        [
                            "--cert-file",
                            Certificate,
                            "--key-file",
                            Key,
                            "--trusted-ca-file",
                            Certificate,
                            "--client-cert-auth",
                        ]
                        : []
                ),
                "--listen-peer-urls",
                Peer(server),
                "--initial-advertise-peer-urls",
                Peer(server),
                "--initial-cluster",
                string.Join(',', Enumerable.Range(0, _running.Length).Select(other => $"s{other}={Peer(other)}")),
            ]
        );
    }

    /// <summary>Sets the only server back to a snapshot that <c>snapshot save</c> made.</summary>
    public async Task RestoreAsync(string snapshot)
    {
        await KillAsync(0);
        _data = "restored";
        await RunAsync(
            "snapshot",
            "restore",
            snapshot,
            "--name",
            "s0",
            "--data-dir",
            $"{_data}-0",
            "--initial-cluster",
            $"s0=http://127.0.0.1:{_port + 1}",
            "--initial-advertise-peer-urls",
            $"http://127.0.0.1:{_port + 1}"
        );
        Start(0);
        await AnswersAsync();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var server in _running)
        {
            await (server?.DisposeAsync() ?? default);
        }

        _folder.Dispose();
    }

    private string UrlOf(int server) => $"{(_isSecure ? "https" : "http")}://{AddressOf(server)}";

    private string AddressOf(int server) => $"127.0.0.1:{_port + (PortsPerServer * server)}";
}
