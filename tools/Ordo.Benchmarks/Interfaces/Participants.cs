using Ordo.Benchmarks.Comparison;
using Ordo.Benchmarks.Interfaces.Drivers;
using Ordo.Client;
using Ordo.TestKit;
using Ordo.TestKit.ZooKeeper;

namespace Ordo.Benchmarks.Interfaces;

/// <summary>One column of the report.</summary>
internal sealed record Participant(string Name, IDriver Driver, Fixtures Fixtures);

/// <summary>Starts the servers and the drivers for one security setting.</summary>
internal sealed class Participants(Inputs inputs, bool isSecured) : ResourceOwner
{
    public const string Valkey = "valkey";
    public const string ZooKeeper = "zookeeper";

    /// <summary>Ends the name of a client from another checkout.</summary>
    public const string OtherSuffix = "-other";

    private BenchCluster _cluster = null!;
    private IOrdoClient _client = null!;
    private Fixtures _fixtures = null!;

    public static string[] ScriptNames { get; } = ["python-threads", "python-asyncio", "typescript"];

    public static string[] Names { get; } =
    ["dotnet", "embedded", "grpc", "http", .. ScriptNames, "zookeeper-port", "cli", "console", Valkey, ZooKeeper];

    /// <summary>The versions of the other systems that were started.</summary>
    public List<string> Versions { get; } = [];

    public static bool IsPeer(string name) => name is Valkey or ZooKeeper;

    /// <summary>Returns what this machine lacks for an interface, or null.</summary>
    public static string? FindMissing(string name) =>
        name switch
        {
            Valkey when !Prerequisite.IsOnPath("valkey-server") => "valkey-server on the PATH",
            ZooKeeper when !File.Exists(ApacheZooKeeper.JarPath) => "Debian's package zookeeper",
            "python-threads" or "python-asyncio" when !File.Exists(ScriptDriver.PythonPath) => ScriptDriver.PythonPath,
            "typescript" when !Directory.Exists(ScriptDriver.NodeModulesPath) => "'npm ci' in clients/typescript",
            _ => null,
        };

    /// <param name="otherClients">
    /// The folder <c>clients</c> for the names that end with <see cref="OtherSuffix"/>.
    /// </param>
    public async Task<List<Participant>> StartAsync(
        IEnumerable<string> names,
        string? otherClients,
        CancellationToken stop
    )
    {
        _cluster = Own(new BenchCluster(inputs, isSecured));
        _client = await _cluster.StartAsync(embedsLeader: false, stop);
        _fixtures = new OrdoFixtures(_cluster);
        List<Participant> participants = [];
        foreach (var name in names.Where(name => !isSecured || !IsPeer(name)))
        {
            var (driver, fixtures) = name switch
            {
                "embedded" => await StartEmbeddedAsync(stop),
                Valkey => await StartValkeyAsync(stop),
                ZooKeeper => await StartZooKeeperAsync(stop),
                _ when name.EndsWith(OtherSuffix, StringComparison.Ordinal) => (
                    await ConnectAsync(name[..^OtherSuffix.Length], otherClients!),
                    _fixtures
                ),
                _ => (await ConnectAsync(name, Repository.GetFullPath("clients")), _fixtures),
            };
            participants.Add(new(name, driver, fixtures));
        }

        return participants;
    }

    private async Task<IDriver> ConnectAsync(string name, string clients) =>
        name switch
        {
            "dotnet" => new DotNetDriver(_cluster, _client),
            "grpc" => new GrpcDriver(_cluster),
            "http" => new HttpDriver(_cluster),
            "python-threads" => await ScriptDriver.StartPythonAsync(_cluster, clients, "threads"),
            "python-asyncio" => await ScriptDriver.StartPythonAsync(_cluster, clients, "asyncio"),
            "typescript" => await ScriptDriver.StartTypeScriptAsync(_cluster, clients),
            "zookeeper-port" => new ZooKeeperDriver(inputs, await _cluster.ConnectZooKeeperAsync()),
            "cli" => new CliDriver(_cluster),
            "console" => new ConsoleDriver(_cluster),
            _ => throw new ArgumentOutOfRangeException(nameof(name), name, "The interface is unknown."),
        };

    /// <remarks>This cluster is separate, so that no other interface is served by a member in this process.</remarks>
    private async Task<(IDriver, Fixtures)> StartEmbeddedAsync(CancellationToken stop)
    {
        var cluster = Own(new BenchCluster(inputs, isSecured));
        var client = await cluster.StartAsync(embedsLeader: true, stop);
        return (new DotNetDriver(cluster, client), new OrdoFixtures(cluster));
    }

    private async Task<(IDriver, Fixtures)> StartValkeyAsync(CancellationToken stop)
    {
        var valkey = await StartPeerAsync(new ValkeySystem(Valkey, replicas: 2), stop);
        return (new ValkeyDriver(inputs, await valkey.OpenAsync()), new Fixtures());
    }

    private async Task<(IDriver, Fixtures)> StartZooKeeperAsync(CancellationToken stop)
    {
        var zooKeeper = await StartPeerAsync(new ZooKeeperSystem(), stop);
        var session = await zooKeeper.OpenAsync(stop);
        return (new ZooKeeperDriver(inputs, session), TreeFixtures.ForZooKeeper(inputs, session));
    }

    private async Task<T> StartPeerAsync<T>(T system, CancellationToken stop)
        where T : ComparedSystem
    {
        var folder = Own(new TemporaryFolder());
        Versions.Add($"{system.Name} {await Own(system).StartAsync(folder.Path, stop)}");
        return system;
    }
}
