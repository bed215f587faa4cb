using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Fuzzer.Targets.Files;

/// <summary>Recovers a member from the manifest of a snapshot.</summary>
internal sealed class SnapshotFileTarget : FuzzTarget
{
    private readonly byte[] _state = SnapshotTarget.Save(new OrdoState());

    public override IEnumerable<byte[]> CreateSeeds() => [CreateDisk().ReadAllBytes(SnapshotStore.ManifestPath)];

    protected override bool Execute(byte[] input)
    {
        var disk = CreateDisk();
        FileChecksums.RepairAtomicFile(input);
        disk.SetFileContent(SnapshotStore.ManifestPath, input);
        return MemberRestart.CheckRecovery(disk);
    }

    private MemoryDisk CreateDisk()
    {
        var disk = new MemoryDisk();
        SnapshotStore.Open(disk, SampleCluster.Owner).Save(index: 7, term: 2, writer => writer.Write(_state));
        return disk;
    }
}
