using System.CommandLine;
using Ordo.Benchmarks.Etcd;
using Ordo.Benchmarks.Registers;
using Ordo.Benchmarks.Topics;
using Ordo.Cli.Bench;
using Ordo.Cli.Commands;
using Ordo.Cli.Local;
using Ordo.CommandLine;

namespace Ordo.Benchmarks;

/// <summary>What this program measures beyond <c>ordo bench next</c>.</summary>
internal static class Verbs
{
    private const string Typed = "dotnet run -c Release --project tools/Ordo.Benchmarks --";
    private const int MaxIds = 100_000_000;

    /// <summary>A member inside this process.</summary>
    public static Verb CreateEmbedded()
    {
        var verb = new Verb(
            "embedded",
            "Measures a member inside this process, as AddOrdoMember() hosts one: one id for each call, and no socket.",
            $"{Typed} embedded --callers 1,64"
        );
        return BenchCommand.Measuring(verb, rounds: 1, async (_, options, json, stop) =>
        {
            using var directory = TemporaryDirectory.Create(options.Data, mustBeDisk: true);
            await using var load = await EmbeddedLoad.StartAsync(directory.Path, stop);
            await Turns.RunAsync(options, [new BestRuns("embedded", load, count: 1)], json, stop);
        });
    }

    /// <summary>A cluster beside etcd.</summary>
    public static Verb CreateEtcd()
    {
        var members = BenchCommand.Members();
        var orders = new Option<bool>("--orders")
        {
            Description =
                "Have the same etcd order for the cluster; it has three servers then, whatever --members says.",
        };
        var verb = new Verb(
            "etcd",
            "Measures a cluster and etcd in turns on the same disk: one id, or one put of a key, for each request.",
            $"{Typed} etcd --callers 1,64,256 --seconds 5",
            $"{Typed} etcd --orders"
        )
        {
            members,
            orders,
        };
        return BenchCommand.Measuring(verb, rounds: 3, async (parsed, options, json, stop) =>
        {
            EtcdCluster.EnsureInstalled();
            var size = (int)(parsed.GetValue(members) ?? 3);
            using var directory = TemporaryDirectory.Create(options.Data, mustBeDisk: true);
            await using var etcd = await EtcdCluster.StartAsync(directory.Path, parsed.GetValue(orders) ? 3 : size);
            using var peer = new EtcdLoad(etcd);
            await peer.LeaderAsync(stop);
            var servers = string.Join(',', etcd.Places.Select(server => $"{server.Address}:{server.ApiPort}"));
            await using var cluster = await TemporaryCluster.StartAsync(
                Path.Combine(directory.Path, "ordo"),
                size,
                stop,
                parsed.GetValue(orders) ? servers : null
            );
            await using var load = new OrdoLoad(BenchMember.Of(cluster), count: 1);
            await Turns.RunAsync(
                options,
                [new BestRuns("ordo", load, count: 1), new BestRuns("etcd", peer, count: 1)],
                json,
                stop
            );
        });
    }

    /// <summary>Messages beside ids, Redis Streams and etcd.</summary>
    public static Verb CreateTopics()
    {
        var verb = new Verb(
            "topics",
            "Measures messages of 100 bytes, one for each request, in turns with ids, with XADD on one Redis that flushes each write, and with puts to etcd that somebody watches.",
            $"{Typed} topics --callers 64,256 --seconds 3"
        );
        return BenchCommand.Measuring(verb, rounds: 3, async (_, options, json, stop) =>
        {
            EtcdCluster.EnsureInstalled();
            using var directory = TemporaryDirectory.Create(options.Data, mustBeDisk: true);
            await using var cluster = await TemporaryCluster.StartAsync(Path.Combine(directory.Path, "ordo"), 3, stop);
            var members = BenchMember.Of(cluster);
            await using var ids = new OrdoLoad(members, count: 1);
            await using var messages = new MessageLoad(ids, members);
            await using var redis = await RedisLoad.StartAsync(Path.Combine(directory.Path, "redis"));
            await using var etcd = await EtcdCluster.StartAsync(directory.Path, 3);
            using var puts = new EtcdLoad(etcd) { Watches = true };
            await Turns.RunAsync(
                options,
                [
                    new BestRuns("messages", messages, count: 1),
                    new BestRuns("ids", ids, count: 1),
                    new BestRuns("redis", redis, count: 1),
                    new BestRuns("etcd", puts, count: 1),
                ],
                json,
                stop
            );
        });
    }

    /// <summary>Numbers of documents beside ids.</summary>
    public static Verb CreateNumbers()
    {
        var verb = new Verb(
            "numbers",
            "Measures numbers with a text and a line in a register, in turns with ids.",
            $"{Typed} numbers --callers 64 --rounds 15"
        );
        return BenchCommand.Measuring(verb, rounds: 3, async (_, options, json, stop) =>
        {
            using var directory = TemporaryDirectory.Create(options.Data, mustBeDisk: true);
            await using var cluster = await TemporaryCluster.StartAsync(Path.Combine(directory.Path, "ordo"), 3, stop);
            var members = BenchMember.Of(cluster);
            await using var ids = new OrdoLoad(members, count: 1);
            await using var numbers = new NumberLoad(ids, members);
            await Turns.RunAsync(
                options,
                [new BestRuns("ids", ids, count: 1), new BestRuns("numbers", numbers, count: 1)],
                json,
                stop
            );
        });
    }

    /// <summary>What a full register takes.</summary>
    public static Verb CreateRegisterMemory()
    {
        var verb = new Verb(
            "register-memory",
            "Prints what a million numbers take in a member's memory.",
            $"{Typed} register-memory"
        );
        verb.SetAction(_ => RegisterMemory.Run());
        return verb;
    }

    /// <summary>What readers of a topic get.</summary>
    public static Verb CreateReaders()
    {
        var seconds = VerbOptions.Seconds(
            "--seconds",
            "How long messages are published for each figure; 5 when it is not given.",
            1,
            600
        );
        var data = BenchCommand.Data();
        var verb = new Verb(
            "readers",
            "Measures how soon, how fast and by how many readers the messages of a topic are read.",
            $"{Typed} readers --seconds 5"
        )
        {
            seconds,
            data,
        };
        verb.SetAction(parsed =>
            BenchCommand.StoppableAsync(async stop =>
            {
                using var directory = TemporaryDirectory.Create(parsed.GetValue(data), mustBeDisk: true);
                await using var cluster = await TemporaryCluster.StartAsync(directory.Path, 3, stop);
                await ReadersBench.RunAsync(
                    BenchMember.Of(cluster),
                    parsed.GetValue(seconds) ?? TimeSpan.FromSeconds(5),
                    stop
                );
            })
        );
        return verb;
    }

    /// <summary>What many ids cost a member.</summary>
    public static Verb CreateRestart()
    {
        var ids = VerbOptions.Number("--ids", "How many ids are given first; 1000000 when it is not given.", 0, MaxIds);
        var (members, data, json) = (BenchCommand.Members(), BenchCommand.Data(), VerbOptions.Json());
        var verb = new Verb(
            "restart",
            "Gives many ids; then prints the memory of each member, kills it, and measures how soon it is ready again.",
            $"{Typed} restart --ids 100000"
        )
        {
            ids,
            members,
            data,
            json,
        };
        verb.SetAction(parsed =>
            BenchCommand.StoppableAsync(async stop =>
            {
                var result = await RestartBench.RunAsync(
                    (int)(parsed.GetValue(ids) ?? 1_000_000),
                    (int)(parsed.GetValue(members) ?? 3),
                    parsed.GetValue(data),
                    stop
                );
                Action<RestartResult> write = parsed.GetValue(json) ? RestartBench.WriteJson : RestartBench.WriteText;
                write(result);
            })
        );
        return verb;
    }

    /// <summary>What callers notice of changes.</summary>
    public static Verb CreateMembers()
    {
        var callers = VerbOptions.Number("--callers", "How many ask at once. Default 32.", 1, 10_000);
        var mebibytes = VerbOptions.Number("--mebibytes", "How much an empty member has to get. Default 480.", 1, 900);
        var data = BenchCommand.Data();
        var verb = new Verb(
            "members",
            "Replaces the disk of each member and restarts each, under load.",
            $"{Typed} members --callers 32"
        )
        {
            callers,
            mebibytes,
            data,
        };
        verb.SetAction(parsed =>
            BenchCommand.StoppableAsync(async stop =>
            {
                using var directory = TemporaryDirectory.Create(parsed.GetValue(data), mustBeDisk: true);
                await MembersBench.RunAsync(
                    directory.Path,
                    (int)(parsed.GetValue(callers) ?? 32),
                    (int)(parsed.GetValue(mebibytes) ?? 480),
                    stop
                );
            })
        );
        return verb;
    }

    /// <summary>The start-up time and the throughput of the fixed sequencer.</summary>
    public static Verb CreateTcpIds()
    {
        var servers = VerbOptions.Number("--servers", "The number of servers. Default 5.", 1, 1000);
        var processes = new Option<bool>("--processes") { Description = "Run each server in its own process." };
        var callers = VerbOptions.Number("--callers", "The number of concurrent clients. Default 64.", 1, 10_000);
        var seconds = VerbOptions.Seconds("--seconds", "The duration of the load. Default 5.", 0.1, 3600);
        var verb = new Verb(
            "tcp-ids",
            "Starts the fixed sequencer, measures its start-up time and throughput, and checks that no ID is repeated.",
            $"{Typed} tcp-ids --servers 5 --callers 64",
            $"{Typed} tcp-ids --servers 48 --processes"
        )
        {
            servers,
            processes,
            callers,
            seconds,
        };
        verb.SetAction(
            async (parsed, stop) =>
            {
                var serverCount = (int)(parsed.GetValue(servers) ?? 5);
                await using var sequencer = new RunningSequencer(serverCount, parsed.GetValue(processes));
                var startup = await sequencer.WaitUntilReadyAsync(stop);
                Console.Out.WriteLine($"Ready with {serverCount} servers after {startup.TotalSeconds:F2} s.");
                var (ids, perSecond) = await TcpIdsBench.RunAsync(
                    sequencer.Address,
                    (int)(parsed.GetValue(callers) ?? 64),
                    parsed.GetValue(seconds) ?? TimeSpan.FromSeconds(5),
                    stop
                );
                Console.Out.WriteLine(
                    $"{ids} distinct IDs, {perSecond:F0} per second. Servers were skipped {sequencer.Skips} times."
                );
                return 0;
            }
        );
        return verb;
    }
}
