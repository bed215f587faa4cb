using System.Text.Json;
using Ordo.Client;

namespace Ordo.FaultInjector;

internal sealed record Member(int Id, Host Host);

internal sealed record User(string Name, string Token)
{
    public static User Create(string name) => new(name, OrdoToken.Generate());
}

/// <summary>The hosts of a run, and the members that are supposed to run on them.</summary>
internal sealed class Cluster
{
    public const int MinMembers = 3;
    public const int MaxMembers = 5;

    private const int EtcdServerCount = 3;

    private readonly bool _isSoak;
    private int _lastMemberId;

    private Cluster(RunOptions options)
    {
        _isSoak = options.IsSoak;
        Backend = options.Backend;
        Executable = options.UpgradeFrom ?? options.Executable;
    }

    public Backend Backend { get; }

    /// <summary>The version of <c>ordo</c> that <see cref="Configure"/> installs.</summary>
    public string Executable { get; set; }

    public Certificates Certificates { get; } = new();

    public User Admin { get; } = User.Create("admin");

    /// <summary>The user of the workloads, who has no admin permission.</summary>
    public User Application { get; } = User.Create("application");

    /// <summary>The hosts for Ordo, including those that currently have no member.</summary>
    public List<Host> Hosts { get; } = [];

    /// <summary>In a soak, the host whose member is never killed, so that a slow leak can show.</summary>
    public Host? SparedHost => _isSoak ? Hosts[0] : null;

    public List<Host> EtcdHosts { get; } = [];

    /// <summary>The list is replaced instead of modified, because clients and faults read it concurrently.</summary>
    public IReadOnlyList<Member> Members { get; set; } = [];

    /// <summary>The leader at the last health check, or null with etcd.</summary>
    public Host? Leader { get; set; }

    /// <summary>Increases whenever all disks are erased to initialize or restore a new cluster.</summary>
    public int Number { get; private set; }

    /// <summary>Creates the hosts, and starts etcd if it is the backend.</summary>
    public static async Task<Cluster> CreateAsync(RunOptions options, History history)
    {
        await Sandbox.MountPrivateDirectoriesAsync();
        await Network.CreateAsync();
        var cluster = new Cluster(options);
        for (var number = 1; number <= MaxMembers; number++)
        {
            cluster.Hosts.Add(await CreateHostAsync($"host{number}", $"10.0.0.{number}"));
        }

        if (options.Backend == Backend.Etcd)
        {
            for (var number = 1; number <= EtcdServerCount; number++)
            {
                cluster.EtcdHosts.Add(await CreateHostAsync($"etcd{number}", $"10.0.0.{10 + number}"));
            }

            await Task.WhenAll(cluster.EtcdHosts.Select(host => cluster.StartEtcdAsync(host, isJoining: false)));
        }

        return cluster;

        async Task<Host> CreateHostAsync(string name, string address)
        {
            var host = await Host.CreateAsync(name, address, history, options);
            cluster.Certificates.TrustOnlyCurrentCa(host);
            cluster.Certificates.Issue(host);
            return host;
        }
    }

    /// <summary>
    /// Kills all members and erases their data. Then configures a new cluster, but does not start it.
    /// </summary>
    public async Task ResetAsync(int memberCount)
    {
        await Task.WhenAll(Hosts.Select(DecommissionAsync));
        Number++;
        _lastMemberId = 0;
        Members = [.. Hosts.Take(memberCount).Select(CreateMember)];
        ConfigureAll();
    }

    public Task StartAllAsync() => Task.WhenAll(Members.Select(member => member.Host.Server.RestartAsync(Signal.Kill)));

    public Member CreateMember(Host host) => new(++_lastMemberId, host);

    /// <summary>Kills the member of a host for good, and erases its data.</summary>
    public Task DecommissionAsync(Host host)
    {
        host.Server.Command = null;
        return host.Server.RestartAsync(Signal.Kill, host.Disk.EraseAsync);
    }

    public void ConfigureAll()
    {
        foreach (var member in Members)
        {
            Configure(member);
        }
    }

    /// <summary>Sets the executable and the configuration, with the current member list, for the next start.</summary>
    public void Configure(Member member)
    {
        var host = member.Host;
        var members = Members.Select(entry => new
        {
            entry.Id,
            entry.Host.Address,
            Host.ApiPort,
            Host.PeerPort,
            Data = entry.Host.Disk.DataDirectory,
        });
        var settings = new Dictionary<string, object>
        {
            ["member"] = member.Id,
            // Without a listening period, the first request to initialize can succeed before its deadline.
            ["cluster"] = new { Members = members, DiscoveryPeriod = "0s" },
            ["zookeeper"] = new { Port = Host.ZooKeeperPort },
            ["tls"] = new
            {
                Certificate = host.GetPath("host.pem"),
                Key = host.GetPath("host.pem"),
                Ca = host.GetPath("ca.pem"),
            },
            ["access"] = new { AdminToken = Admin.Token },
            // Members give up before the clients do, so that the checkers see how members classify their failures.
            ["requests"] = new { Deadline = $"{(int)IApi.Timeout.TotalMilliseconds / 2}ms" },
        };
        if (!_isSoak)
        {
            // The lowest allowed values make snapshots, snapshot transfers and new log segments frequent.
            // They also keep the tail small, so that most retries find their keys in RocksDB.
            settings["storage"] = new { SnapshotIntervalBytes = 65_536, SegmentBytes = 9_437_184 };
        }

        if (Backend == Backend.Etcd)
        {
            settings["backend"] = "etcd";
            settings["etcd"] = new
            {
                Servers = string.Join(',', EtcdHosts.Select(etcdHost => GetEtcdServer(etcdHost).ClientUrl)),
                Prefix = $"ordo{Number}/",
                Ca = Certificates.ClientCaPath,
            };
        }

        host.WriteFile("ordo.json", JsonSerializer.Serialize(settings, JsonSerializerOptions.Web));
        host.Server.Command = [.. host.ClockVariables, Executable, "serve", "--config", host.GetPath("ordo.json")];
    }

    /// <summary>Returns the preferred host if it has a member, and otherwise the host of a random member.</summary>
    public Host PickHost(Host? preferred = null) =>
        (Members.FirstOrDefault(member => member.Host == preferred) ?? Random.Shared.Pick(Members)).Host;

    /// <summary>Creates a .NET client whose calls retry until the timeout.</summary>
    public OrdoClient CreateClient(User user, TimeSpan timeout)
    {
        var options = new OrdoClientOptions
        {
            Token = user.Token,
            CaCertificate = Certificates.ClientCaPath,
            Timeout = timeout,
        };
        foreach (var host in Hosts.Shuffle())
        {
            options.Endpoints.Add(host.ApiUrl);
        }

        return new OrdoClient(options);
    }

    public static EtcdServer GetEtcdServer(Host host) =>
        new(host.Name, host.GetPath("data"), $"https://{host.Address}:2379", $"http://{host.Address}:2380");

    public async Task StartEtcdAsync(Host host, bool isJoining)
    {
        host.Server.Command =
        [
            "etcd",
            .. GetEtcdServer(host).GetArguments(EtcdHosts.Select(GetEtcdServer)),
            $"--initial-cluster-state={(isJoining ? "existing" : "new")}",
            $"--cert-file={host.GetPath("host.pem")}",
            $"--key-file={host.GetPath("host.pem")}",
            "--auto-compaction-retention=10s",
            "--snapshot-count=5000",
        ];
        await host.Server.RestartAsync(Signal.Kill);
    }
}
