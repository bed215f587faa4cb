using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication;
using Ordo.Storage;

namespace Ordo.Server.Tests.Runtime;

/// <summary>Creates storage with small log segments, and sample records.</summary>
internal static class TestStorage
{
    public const int LogSegmentSizeInBytes = 4096;

    private const int CommandSizeInBytes = 700;

    private static readonly StorageIdentity SampleStorageIdentity = new(
        new Guid("11111111-2222-3333-4444-555555555555"),
        new MemberId(1)
    );

    public static WalOptions SmallLog { get; } =
        new()
        {
            SegmentBytes = LogSegmentSizeInBytes,
            MaxPayloadBytes = 1024,
            DiskFullReserveBytes = 256,
        };

    public static MemberStorage OpenMemberStorage(IDisk disk) =>
        MemberStorage.Open(disk, SampleStorageIdentity, SmallLog, SimpleHistoryStore.Open, random: 0);

    /// <summary>Creates a record with one entry.</summary>
    public static LogRecord CreateLogRecord(long index) =>
        new(
            new PersistBatch(
                index,
                new Term(1),
                MemberId.None,
                new LogIndex(index - 1),
                new Term(index > 1 ? 1 : 0),
                new[]
                {
                    new RaftEntry(new LogIndex(index), new Term(1), EntryKind.Command, new byte[CommandSizeInBytes]),
                },
                default
            ),
            Incarnation: 1,
            MemberMetadata.Empty
        );

    /// <summary>
    /// Appends and flushes records until the log has the given number of segments. Returns the last index.
    /// </summary>
    public static long AppendUntilSegmentCount(MemberStorage storage, int segments)
    {
        var index = 0L;
        while (storage.LogSegmentCount < segments)
        {
            Assert.True(storage.TryWriteRecord(CreateLogRecord(++index)));
            storage.FlushLog();
        }

        return index;
    }
}
