using FsCheck.Fluent;
using Ordo.Primitives;

namespace Ordo.Storage.Tests;

/// <summary>
/// Tests that recovery from arbitrary file contents either returns records that were written or throws a typed
/// exception.
/// </summary>
public sealed class WalFuzzTests
{
    private static readonly byte[][] ValidSegmentContents = CreateValidSegmentContents();

    [Fact]
    public void Random_file_contents_cause_only_typed_errors() =>
        Prop.ForAll<byte[]>(bytes =>
            {
                var disk = new MemoryDisk();
                foreach (var name in new[] { SegmentFileName.ForSegment(1), SnapshotStore.ManifestPath, "member" })
                {
                    disk.SetFileContent(name, bytes ?? []);
                }

                Assert.IsAssignableFrom<CorruptFileException>(
                    CaptureException(() => WalTestHelpers.RecoverRecords(disk))
                );
                Assert.IsAssignableFrom<CorruptFileException>(
                    CaptureException(() => SnapshotStore.Open(disk, WalTestHelpers.SampleStorageIdentity))
                );
                Assert.IsAssignableFrom<CorruptFileException>(
                    CaptureException(() => AtomicFile.TryLoad(disk, "member"))
                );
                Assert.IsType<LogErrorItem>(LogInspector.Read(disk).Last());
            })
            .CheckWithTestSeed();

    [Fact]
    public void Random_bytes_after_a_valid_header_are_a_torn_tail() =>
        SeededTestRunner.RunForEachSeed(300, 300, random =>
        {
            var segment = new byte[4096];
            FillRandom(segment, random, 0, segment.Length);
            new SegmentHeader(WalTestHelpers.SampleStorageIdentity, 1, 1, 4096).Write(segment);
            var disk = new MemoryDisk();
            disk.SetFileContent(SegmentFileName.ForSegment(1), segment);
            Assert.Empty(WalTestHelpers.RecoverRecords(disk));
        });

    [Fact]
    public void Mutated_log_yields_written_records_or_a_typed_error() =>
        SeededTestRunner.RunForEachSeed(2000, 1000, random =>
        {
            var disk = CreateCorruptDisk(random);
            if (
                CaptureException(() => AssertRecoveredRecordsAreIntact(WalTestHelpers.RecoverRecords(disk))) is
                { } failure
            )
            {
                Assert.IsAssignableFrom<StorageException>(failure);
                Assert.DoesNotContain('\n', failure.Message);
                Assert.IsType<LogErrorItem>(LogInspector.Read(disk).Last());
            }
            else
            {
                AssertRecoveredRecordsAreIntact(WalTestHelpers.RecoverRecords(disk));
            }
        });

    private static byte[][] CreateValidSegmentContents()
    {
        var disk = WalTestHelpers.CreateDiskWithRecords(records: 150);
        return
        [
            .. disk.ListFiles().Where(name => SegmentFileName.TryParseSegment(name, out _)).Select(disk.ReadAllBytes),
        ];
    }

    private static MemoryDisk CreateCorruptDisk(SeededRandom random)
    {
        var files = ValidSegmentContents.Select(bytes => bytes.ToArray()).ToList();
        for (var mutations = 1 + random.Next(3); mutations > 0; mutations--)
        {
            var index = random.Next(files.Count);
            files[index] = MutateFile(files[index], files[random.Next(files.Count)], random);
        }

        var disk = new MemoryDisk();
        for (var i = 0; i < files.Count; i++)
        {
            disk.SetFileContent(SegmentFileName.ForSegment((ulong)i + 1), files[i]);
        }

        return disk;
    }

    private static byte[] MutateFile(byte[] file, byte[] other, SeededRandom random)
    {
        var start = random.Next(file.Length + 1);
        var length = random.Next(Math.Min(file.Length - start, 600) + 1);
        switch (random.Next(6))
        {
            case 0:
                return file[..start];
            case 1:
                return [.. file, .. file.AsSpan(start, length)];
            case 2:
                file.AsSpan(start, length).Clear();
                return file;
            case 3:
                var sourceOffset = Math.Min(start, other.Length);
                other.AsSpan(sourceOffset, Math.Min(length, other.Length - sourceOffset)).CopyTo(file.AsSpan(start));
                return file;
            case 4:
                return [.. other];
            default:
                FillRandom(file, random, start, length);
                return file;
        }
    }

    private static void FillRandom(byte[] file, SeededRandom random, int start, int length)
    {
        for (var i = start; i < start + length; i++)
        {
            file[i] = (byte)random.Next(256);
        }
    }

    private static void AssertRecoveredRecordsAreIntact(List<RecoveredRecord> recovered) =>
        WalTestHelpers.AssertRecoveredRecordRange(recovered, 1, (ulong)recovered.Count);

    private static Exception? CaptureException(Action action) => Record.Exception(action);
}
