using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Fuzzer.Targets.Files;

/// <summary>Recovers a member from the manifest of a snapshot.</summary>
internal sealed class SnapshotFileTarget : FuzzTarget
{
    public override IEnumerable<byte[]> CreateSeeds() => [CreateDisk().ReadAllBytes(SnapshotStore.ManifestPath)];

    protected override bool Execute(byte[] input)
    {
        var disk = CreateDisk();
        FileChecksums.RepairAtomicFile(input);
        disk.SetFileContent(SnapshotStore.ManifestPath, input);
        return MemberRestart.CheckRecovery(disk);
    }

    private static MemoryDisk CreateDisk()
    {
        var disk = new MemoryDisk();
        var state = SnapshotTarget.Save(new OrdoState());
        SnapshotStore.Open(disk, SampleCluster.Owner).Save(index: 7, term: 2, writer => writer.Write(state));
        return disk;
    }
}
