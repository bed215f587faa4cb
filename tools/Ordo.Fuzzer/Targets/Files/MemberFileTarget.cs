using Ordo.Replication;
using Ordo.Storage;

namespace Ordo.Fuzzer.Targets.Files;

/// <summary>Checks that the identity file of a data directory is either rejected or usable.</summary>
internal sealed class MemberFileTarget : FuzzTarget
{
    private const string FileName = "member";

    public override IEnumerable<byte[]> CreateSeeds()
    {
        var disk = new MemoryDisk();
        var identity = SampleCluster.CreateIdentity(1);
        MemberDirectory.SaveIdentity(disk, identity);
        yield return disk.ReadAllBytes(FileName);

        MemberDirectory.SaveIdentity(
            disk,
            new DirectoryIdentity(identity.Member, identity.DirectoryId, Configuration: null)
        );
        yield return disk.ReadAllBytes(FileName);
    }

    protected override bool Execute(byte[] input)
    {
        FileChecksums.RepairAtomicFile(input);
        var disk = new MemoryDisk();
        disk.SetFileContent(FileName, input);
        DirectoryIdentity? identity;
        try
        {
            identity = MemberDirectory.LoadVerifiedIdentity(disk, path: "data");
        }
        catch (Exception failure) when (failure is StorageException or MemberInvariantException)
        {
            return false;
        }

        Check(identity is not null, "A directory with an identity file counts as new.");
        SampleCluster.CheckUsable(identity);
        return true;
    }
}
