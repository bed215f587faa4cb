using Ordo.Fuzzer.Targets;
using Ordo.Fuzzer.Targets.Files;
using Ordo.Fuzzer.Targets.Systems;

namespace Ordo.Fuzzer;

/// <summary>A target that can be named on the command line.</summary>
/// <param name="Namespaces">
/// The namespaces whose branches guide the fuzzer. Each is the name of an assembly, or lies directly below one.
/// </param>
internal sealed record TargetDefinition(string Name, string[] Namespaces, Func<FuzzTarget> Create)
{
    private static readonly string[] State = ["Ordo.Primitives", "Ordo.StateMachine"];
    private static readonly string[] Member = [.. State, "Ordo.Raft", "Ordo.Replication", "Ordo.Storage"];

    public static IReadOnlyList<TargetDefinition> All { get; } =
    [
        new("command", State, () => new CommandTarget()),
        new("state-machine", State, () => new StateMachineTarget()),
        new("snapshot", State, () => new SnapshotTarget()),
        new("number-format", State, () => new NumberFormatTarget()),
        new("number-file", ["Ordo.Server.Features"], () => new NumberFileTarget()),
        new("peer-message", Member, () => new PeerMessageTarget()),
        new("peer-connection", [.. Member, "Ordo.Server.Runtime"], () => new PeerConnectionTarget()),
        new("log", [.. Member, "Ordo.Server.Etcd"], () =>
            new TargetGroup(new LogSegmentTarget(), new LogRecordTarget(), new EtcdBatchTarget())
        ),
        new("data-files", Member, () =>
            new TargetGroup(new MemberFileTarget(), new SnapshotFileTarget(), new BackupManifestTarget())
        ),
        new("zookeeper", ["Ordo.StateMachine", "Ordo.Server.ZooKeeper"], () => new ZooKeeperTarget()),
        new("systems-binary", ["Ordo.Primitives", "Ordo.Systems"], () => new PrimaryFrameTarget()),
        new("systems-text", ["Ordo.CommandLine", "Ordo.Systems"], () =>
            new TargetGroup(
                new FilesMessageTarget(),
                new XmlRpcTarget(),
                new SequencerTarget(),
                new StopAndWaitTarget(),
                new PrimeFramingTarget(),
                new BrokerTarget(),
                new ChordNodeEntryTarget(),
                new OlympicsArgumentTarget()
            )
        ),
    ];

    public static TargetDefinition Get(string name) => All.Single(target => target.Name == name);
}
