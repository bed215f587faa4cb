using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication;
using Ordo.Storage;

namespace Ordo.Fuzzer.Targets.Files;

/// <summary>Recovers a member from an intact write-ahead log whose records are the parts of the input.</summary>
internal sealed class LogRecordTarget : FuzzTarget
{
    public override IEnumerable<byte[]> CreateSeeds() =>
        [
            FuzzInput.Join(
                CreateRecord(index: 1, term: 1),
                CreateRecord(index: 2, term: 1),
                CreateRecord(index: 2, term: 2)
            ),
        ];

    protected override bool Execute(byte[] input)
    {
        var disk = new MemoryDisk();
        using (var log = WriteAheadLog.Open(disk, SampleCluster.Owner, MemberRestart.Options, _ => { }))
        {
            foreach (
                var record in FuzzInput.Split(input).Where(part => part.Length <= MemberRestart.Options.MaxPayloadBytes)
            )
            {
                log.Write(record);
                log.Flush();
            }
        }

        return MemberRestart.CheckRecovery(disk);
    }

    private static byte[] CreateRecord(long index, long term)
    {
        RaftEntry[] entries = [new(new LogIndex(index), new Term(term), EntryKind.Command, new byte[2])];
        var previous = new LogIndex(index - 1);
        var batch = new PersistBatch(
            PersistId: 0,
            new Term(term),
            new MemberId(2),
            previous,
            new Term(index - 1),
            entries,
            previous
        );
        var metadata = MemberMetadata.Empty.WithPeerIncarnationRecord(new MemberId(2), new IncarnationRecord(1, 0));
        return FuzzInput.Write(new LogRecord(batch, Incarnation: 1, metadata).Write);
    }
}
