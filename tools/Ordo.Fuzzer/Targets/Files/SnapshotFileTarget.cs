using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Fuzzer.Targets.Files;

/// <summary>Recovers a member from a snapshot file.</summary>
internal sealed class SnapshotFileTarget : FuzzTarget
{
    public override IEnumerable<byte[]> CreateSeeds()
    {
        var disk = new MemoryDisk();
        var state = SnapshotTarget.Save(new OrdoState());
        var snapshot = SnapshotStore
            .Open(disk, SampleCluster.Owner)
            .Save(index: 7, term: 2, writer => writer.Write(state));
        return [disk.ReadAllBytes(snapshot.FileName)];
    }

    protected override bool Execute(byte[] input)
    {
        var disk = new MemoryDisk();
        var name = FileChecksums.RepairSnapshot(input, SampleCluster.Owner);
        disk.SetFileContent(name, input);
        return MemberRestart.CheckRecovery(disk);
    }
}
