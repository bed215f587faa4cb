using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Storage;

namespace Ordo.Fuzzer.Targets;

/// <summary>A cluster of three members whose IDs never change, so that the corpus stays valid.</summary>
internal static class SampleCluster
{
    public const string Name = "sample";

    public static MemberId[] Members => [new(1), new(2), new(3)];

    public static Guid Id => CreateIdentity(1).Configuration!.ClusterId;

    /// <summary>The owner of the files that the targets open.</summary>
    public static StorageIdentity Owner => new(Id, new MemberId(1));

    public static DirectoryIdentity CreateIdentity(int member) =>
        BootstrapMachine.CreateNamedClusterDirectoryIdentity(Name, Members, new MemberId(member)) with
        {
            HasEverStarted = true,
            Incarnations = [new(Incarnation: 10, RecordNumber: 1), new(Incarnation: 20, RecordNumber: 5)],
        };

    /// <summary>Checks that an identity can be saved and loaded, and that Raft accepts its configuration.</summary>
    public static void CheckUsable(DirectoryIdentity identity)
    {
        var disk = new MemoryDisk();
        MemberDirectory.SaveIdentity(disk, identity);
        var copy = MemberDirectory.LoadIdentity(disk)!;
        Check(copy.Incarnations.SequenceEqual(identity.Incarnations), "The incarnations changed in a round trip.");
        Check(copy with { Incarnations = identity.Incarnations } == identity, "The identity changed in a round trip.");
        Check(!identity.HasEverStarted || identity.Configuration is not null, "A started member has no cluster.");
        if (identity.Configuration is { LogBackendName: ClusterConfiguration.DefaultLogBackendName } configuration)
        {
            _ = configuration.Membership;
        }
    }
}
