using Ordo.Storage;

namespace Ordo.Fuzzer.Targets.Files;

/// <summary>
/// Opens a write-ahead log whose segments are the parts of the input. Recovery, inspection and the scrub must agree,
/// and a log that opens must keep its records when another one is added.
/// </summary>
internal sealed class LogSegmentTarget : FuzzTarget
{
    private const int PayloadBytes = 100;

    private static WalOptions Options =>
        new()
        {
            SegmentBytes = 512,
            MaxPayloadBytes = 256,
            DiskFullReserveBytes = 0,
        };

    public override IEnumerable<byte[]> CreateSeeds() => [CreateSeed(0), CreateSeed(2), CreateSeed(4)];

    protected override bool Execute(byte[] input)
    {
        var disk = new MemoryDisk();
        var header = new SegmentHeader { Identity = SampleCluster.Owner };
        foreach (var file in FuzzInput.Split(input))
        {
            header = header with { SegmentNumber = header.SegmentNumber + 1 };
            FileChecksums.RepairSegment(file, header.RecordChecksumSeed);
            disk.SetFileContent(SegmentFileName.ForSegment(header.SegmentNumber), file);
        }

        var isDamaged = LogInspector.Read(disk).Any(item => item is LogErrorItem);
        List<string> records = [];
        WriteAheadLog log;
        try
        {
            log = Open(disk, records);
        }
        catch (StorageException failure)
        {
            Check(isDamaged || failure is IdentityMismatchException, "Inspection missed damage that recovery found.");
            return false;
        }

        using (log)
        {
            Check(!isDamaged, "Recovery missed damage that inspection found.");
            records.Add(Append(log));
            _ = log.Scrub(new byte[PayloadBytes]).Sum();
        }

        List<string> recovered = [];
        Open(disk, recovered).Dispose();
        Check(recovered.SequenceEqual(records), "The records changed in a restart.");
        return true;
    }

    private static byte[] CreateSeed(int recordCount)
    {
        var disk = new MemoryDisk();
        using var log = Open(disk, []);
        for (var i = 0; i < recordCount; i++)
        {
            Append(log);
        }

        log.AppendTailMarker();
        return FuzzInput.Join(
            disk.ListFiles().Where(name => SegmentFileName.TryParseSegment(name, out _)).Select(disk.ReadAllBytes)
        );
    }

    private static WriteAheadLog Open(MemoryDisk disk, List<string> records) =>
        WriteAheadLog.Open(disk, SampleCluster.Owner, Options, record =>
            records.Add(Format(record.RecordNumber, record.Payload.Span))
        );

    private static string Append(WriteAheadLog log)
    {
        var payload = new byte[PayloadBytes];
        var position = log.Write(payload);
        log.Flush();
        return Format(position.RecordNumber, payload);
    }

    private static string Format(ulong number, ReadOnlySpan<byte> payload) =>
        $"{number} {Convert.ToHexString(payload)}";
}
