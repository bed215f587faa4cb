using System.Runtime.InteropServices;
using Ordo.Primitives;

namespace Ordo.Storage.Tests;

/// <summary>Helpers that create, recover and inspect small write-ahead logs.</summary>
internal static class WalTestHelpers
{
    public static readonly StorageIdentity SampleStorageIdentity = new(
        new Guid("0f1e2d3c-4b5a-6978-8796-a5b4c3d2e1f0"),
        new MemberId(2)
    );

    public static readonly WalOptions SmallWalOptions = new()
    {
        SegmentBytes = 4096,
        MaxPayloadBytes = 2048,
        DiskFullReserveBytes = 256,
    };

    public static WriteAheadLog OpenLog(IDisk disk, WalOptions? options = null, StorageIdentity? identity = null) =>
        OpenLog(disk, out _, options, identity);

    public static WriteAheadLog OpenLog(
        IDisk disk,
        out List<RecoveredRecord> recovered,
        WalOptions? options = null,
        StorageIdentity? identity = null
    )
    {
        var records = recovered = [];
        return WriteAheadLog.Open(disk, identity ?? SampleStorageIdentity, options ?? SmallWalOptions, record =>
            records.Add(new RecoveredRecord(record.RecordNumber, record.SegmentNumber, record.Payload.ToArray()))
        );
    }

    public static List<RecoveredRecord> RecoverRecords(IDisk disk, WalOptions? options = null)
    {
        using var log = OpenLog(disk, out var recovered, options);
        return recovered;
    }

    public static WalPosition WriteAndFlushRecord(WriteAheadLog log, ReadOnlySpan<byte> payload)
    {
        var position = log.Write(payload);
        log.Flush();
        return position;
    }

    /// <summary>Creates a pseudorandom payload, using the record number as the seed.</summary>
    public static byte[] CreatePayload(ulong number, int length = 40)
    {
        var random = new SeededRandom(number);
        var words = new ulong[(length / sizeof(ulong)) + 1];
        for (var i = 0; i < words.Length; i++)
        {
            words[i] = random.NextUInt64();
        }

        return MemoryMarshal.AsBytes(words.AsSpan())[..length].ToArray();
    }

    /// <summary>Creates a disk with a log whose payloads come from <see cref="CreatePayload"/>.</summary>
    public static MemoryDisk CreateDiskWithRecords(int records, int payloadBytes = 40)
    {
        var disk = new MemoryDisk();
        using var log = OpenLog(disk);
        for (var number = 1; number <= records; number++)
        {
            WriteAndFlushRecord(log, CreatePayload((ulong)number, payloadBytes));
        }

        return disk;
    }

    public static List<ScannedRecord> ListRecords(IDisk disk) => [.. LogInspector.Read(disk).OfType<ScannedRecord>()];

    public static void AssertRecoveredRecordRange(
        IEnumerable<RecoveredRecord> recovered,
        ulong first,
        ulong last,
        int payloadBytes = 40
    )
    {
        var expected = first;
        foreach (var record in recovered)
        {
            Assert.Equal(expected, record.RecordNumber);
            Assert.Equal(CreatePayload(expected, payloadBytes), record.Payload);
            expected++;
        }

        Assert.Equal(last + 1, expected);
    }

    /// <summary>Returns the total size of the files on a disk.</summary>
    public static long MeasureFiles(IDisk disk) =>
        disk.ListFiles()
            .Sum(name =>
            {
                using var file = disk.OpenFile(name, FileAccess.Read);
                return file.Length;
            });
}

internal sealed record RecoveredRecord(ulong RecordNumber, ulong SegmentNumber, byte[] Payload);
