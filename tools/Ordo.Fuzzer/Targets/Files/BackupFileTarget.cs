using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Fuzzer.Targets.Files;

/// <summary>Checks that a backup either fails with a documented exception, or survives a round trip.</summary>
internal sealed class BackupFileTarget : FuzzTarget
{
    public override IEnumerable<byte[]> CreateSeeds() => [Encode(SampleCluster.Id, new OrdoState())];

    protected override bool Execute(byte[] input)
    {
        FileChecksums.RepairBackupHeader(input);
        (Guid ClusterId, OrdoState State) backup;
        try
        {
            backup = BackupFile.Read(new MemoryStream(input));
        }
        catch (Exception failure)
            when (failure
                    is InvalidDataException
                        or StateCorruptException
                        or SnapshotFormatException
                        or HistoryReadException
            )
        {
            return false;
        }

        var (clusterId, state) = BackupFile.Read(new MemoryStream(Encode(backup.ClusterId, backup.State)));
        Check(clusterId == backup.ClusterId && state.Hash == backup.State.Hash, "The backup changed in a round trip.");
        return true;
    }

    private static byte[] Encode(Guid clusterId, OrdoState state) =>
        FuzzInput.Write(writer => BackupFile.Write(clusterId, state, writer.WriteBytes));
}
