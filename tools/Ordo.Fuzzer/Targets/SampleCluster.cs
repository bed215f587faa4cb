using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Storage;

namespace Ordo.Fuzzer.Targets;

/// <summary>A cluster of three members whose IDs never change, so that the corpus stays valid.</summary>
internal static class SampleCluster
{
    public static MemberId[] Members => [new(1), new(2), new(3)];

    public static Guid Id => new("e2d608f9-e622-8cfe-94b6-aafe3cdd7725");

    public static ClusterProposal Proposal =>
        new(Id, Guid.AllBitsSet, Members.ToDictionary(member => member, member => new Guid($"{member.Value:D32}")));

    /// <summary>The owner of the files that the targets open.</summary>
    public static StorageIdentity Owner => new(Id, new MemberId(1));

    public static DirectoryIdentity CreateIdentity(int member) =>
        new(
            new MemberId(member),
            Proposal.DirectoryIds[new MemberId(member)],
            ClusterConfiguration.CreateInitial(Id, Proposal.DirectoryIds)
        )
        {
            AcceptedProposal = Proposal,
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
        if (identity.Configuration is { } configuration)
        {
            _ = configuration.Membership;
        }
    }
}
