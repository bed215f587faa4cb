using Ordo.Cli.Wal;
using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Cli.Tests.Wal;

/// <summary>Tests the output of <c>ordo wal</c>.</summary>
public sealed class WalPrinterTests
{
    private static readonly StorageIdentity SampleStorageIdentity = new(
        Guid.Parse("00000000-0000-0000-0000-0000000000c1"),
        new MemberId(2)
    );

    [Fact]
    public void Prints_one_line_per_segment_record_and_entry()
    {
        Assert.Equal(
            """
            segment wal-0000000000000001.log: member 2 of cluster 00000000-0000-0000-0000-0000000000c1, segment number 1, first record 1, 9437184 bytes
              record 1 at byte 64: term 3, voted for none, process start 1, 0 entries after index 0 (term 0), log already flushed through record 0
              record 2 at byte 112: term 3, voted for 2, process start 1, 3 entries after index 0 (term 0), log already flushed through record 1
                entry 1 term 3: no-op
                entry 2 term 3: next-ids name=invoices count=5 key=order-1 origin=2/1/1 time=2026-11-21T00:00:00.000Z session=9/2/1
                entry 3 term 3: create-sequence name=tickets start=100 step=10 keyRetentionMs=5000 origin=2/1/2 time=2026-11-21T00:00:00.000Z
              record 3 at byte 240: tail marker (an empty record that confirms that record 2 was flushed)
              record 4 at byte 272: 3 bytes that this version of Ordo cannot decode
            the log ends in wal-0000000000000001.log at byte 312; the next record will be number 5
            """,
            PrintAsText(CreateDiskWithSampleLog())
        );
    }

    [Fact]
    public void Publish_command_shows_the_topic_size_and_message_count() =>
        AssertPrinted(
            "publish name=rates bytes=7 messages=2",
            new PublishCommand("rates", [new MessageContent(new byte[3]), new MessageContent(new byte[4])])
        );

    [Fact]
    public void Tree_commands_show_valid_paths_but_no_data()
    {
        var update = new UpdateTreeCommand([new CreateNode("/a", [1]), new DeleteNode("/\n")], AclIdentity.Anyone, 7);
        AssertPrinted("update-tree operations=CreateNode /a, DeleteNode ? lease=7", update);
        AssertPrinted("sweep-tree", new SweepTreeCommand());
    }

    [Fact]
    public void Reports_the_position_of_a_torn_tail_and_of_corruption()
    {
        var torn = CreateDiskWithSampleLog();
        torn.FlipBits("wal-0000000000000001.log", 272 + 32, 1);
        Assert.Contains("number 4; that record is corrupt", PrintAsText(torn), StringComparison.Ordinal);

        torn.FlipBits("wal-0000000000000001.log", 272 + 4, 1);
        Assert.EndsWith(
            "at byte 272; the next record will be number 4; "
                + "the member will discard a partly written record of 35 bytes when it next starts",
            PrintAsText(torn),
            StringComparison.Ordinal
        );

        var damaged = CreateDiskWithSampleLog();
        damaged.FlipBits("wal-0000000000000001.log", 112 + 40, 1);
        Assert.EndsWith(
            "corruption in wal-0000000000000001.log at byte 112",
            PrintAsText(damaged),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Does_not_report_an_earlier_format_as_corruption()
    {
        var output = new StringWriter();
        new WalPrinter(output).Write(new LogErrorItem("wal", 0, new FormatTooOldException("wal", 2, 3)));
        Assert.Empty(output.ToString());
    }

    [Fact]
    public void Each_command_of_a_batch_is_printed()
    {
        var fenced = new NextIdsCommand("b") { Fence = new CommandFence("job", 4) };
        var batch = new BatchCommand([new(new NextIdsCommand("a"), new(9, 2, 1)), new(fenced, new(9, 3, 1))]);
        AssertPrinted("next-ids name=a count=1", batch);
        AssertPrinted("next-ids name=b count=1 fence=job=4", batch);
    }

    private static void AssertPrinted(string expected, Command command) =>
        Assert.Contains(
            $"entry 1 term 3: {expected} origin=2/1/1",
            PrintAsText(CreateDiskWithCommand(command)),
            StringComparison.Ordinal
        );

    private static MemoryDisk CreateDiskWithCommand(Command command)
    {
        var disk = new MemoryDisk();
        using var log = WriteAheadLog.Open(
            disk,
            SampleStorageIdentity,
            new WalOptions { SegmentBytes = 9 * 1024 * 1024 },
            _ => { }
        );
        var encoded = EncodeCommand(1, session: null, command);
        WriteAndFlushRecord(
            log,
            new LogRecord(
                new PersistBatch(
                    0,
                    new Term(3),
                    default,
                    default,
                    default,
                    new RaftEntry[] { new(new LogIndex(1), new Term(3), EntryKind.Command, encoded) },
                    default
                ),
                1,
                MemberMetadata.Empty
            )
        );
        return disk;
    }

    private static string PrintAsText(MemoryDisk disk)
    {
        var output = new StringWriter { NewLine = "\n" };
        var printer = new WalPrinter(output);
        foreach (var item in LogInspector.Read(disk))
        {
            printer.Write(item);
        }

        return output.ToString().TrimEnd('\n');
    }

    private static MemoryDisk CreateDiskWithSampleLog()
    {
        var disk = new MemoryDisk();
        using var log = WriteAheadLog.Open(
            disk,
            SampleStorageIdentity,
            new WalOptions { SegmentBytes = 9 * 1024 * 1024 },
            _ => { }
        );
        var next = EncodeCommand(
            1,
            new SessionRequestId(9, 2, 1),
            new NextIdsCommand("invoices", 5, IdempotencyKey: "order-1")
        );
        var create = EncodeCommand(2, null, new CreateSequenceCommand("tickets", 100, 10, 5000));
        WriteAndFlushRecord(
            log,
            new LogRecord(
                new PersistBatch(0, new Term(3), MemberId.None, default, default, default, default),
                1,
                MemberMetadata.Empty
            )
        );
        WriteAndFlushRecord(
            log,
            new LogRecord(
                new PersistBatch(
                    0,
                    new Term(3),
                    new MemberId(2),
                    default,
                    default,
                    new RaftEntry[]
                    {
                        new(new LogIndex(1), new Term(3), EntryKind.NoOp, default),
                        new(new LogIndex(2), new Term(3), EntryKind.Command, next),
                        new(new LogIndex(3), new Term(3), EntryKind.Command, create),
                    },
                    default
                ),
                1,
                MemberMetadata.Empty
            )
        );
        log.AppendTailMarker();
        log.Write([1, 2, 3]);
        log.Flush();
        return disk;
    }

    private static void WriteAndFlushRecord(WriteAheadLog log, LogRecord record)
    {
        var payload = new ByteWriter();
        record.Write(payload);
        log.Write(payload.WrittenSpan);
        log.Flush();
    }

    private static byte[] EncodeCommand(ulong number, SessionRequestId? session, Command command)
    {
        var bytes = new ByteWriter();
        var time = DateTimeOffset.Parse("2026-11-21T00:00:00Z").ToUnixTimeMilliseconds();
        CommandCodec.Encode(bytes, new Origin(new MemberId(2), 1, number), time, session, command);
        return bytes.WrittenSpan.ToArray();
    }
}
