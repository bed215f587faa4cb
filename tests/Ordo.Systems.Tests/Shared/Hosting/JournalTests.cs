using Ordo.Primitives;
using Ordo.Storage;
using Ordo.Systems.Shared.Hosting;

namespace Ordo.Systems.Tests.Shared.Hosting;

public sealed class JournalTests
{
    [Fact]
    public void Crash_keeps_every_completed_batch_and_all_or_none_of_the_next()
    {
        foreach (var seed in TestSeed.GetSeeds(fixedCount: 30))
        {
            var random = new SeededRandom(seed);
            var disk = new MemoryDisk();
            List<byte[]> durable = [];
            var attempted = durable;
            for (var restart = 0; restart < 4; restart++)
            {
                var journal = Journal.Open(disk, out var recovered);
                Assert.True(
                    AreRecordListsEqual(recovered, durable) || AreRecordListsEqual(recovered, attempted),
                    $"Seed {seed}"
                );
                durable = [.. recovered];
                disk.InjectFailureUntilRestart(random.Next(60));
                try
                {
                    while (true)
                    {
                        var batch = Enumerable
                            .Range(0, 1 + random.Next(3))
                            .Select(_ => CreateRandomRecord(random))
                            .ToList();
                        var replacesRecords = random.NextBool(0.3);
                        attempted = replacesRecords ? batch : [.. durable, .. batch];
                        journal.WriteBatch(batch, replacesRecords);
                        durable = attempted;
                    }
                }
                catch (Exception error) when (error is IOException or WalFailedException)
                {
                    disk.SimulatePowerLoss(random);
                }
            }
        }
    }

    [Fact]
    public void Snapshots_keep_the_journal_small()
    {
        var disk = new MemoryDisk(capacityBytes: 2 * 1024 * 1024);
        using (var journal = Journal.Open(disk, out _))
        {
            for (var i = 0; i < 200; i++)
            {
                journal.WriteBatch([new byte[50_000], [(byte)i]], replacesRecords: true);
            }
        }

        using var reopened = Journal.Open(disk, out var records);
        Assert.Equal([new byte[50_000], [199]], records);
    }

    private static byte[] CreateRandomRecord(SeededRandom random)
    {
        var record = new byte[random.Next(random.NextBool(0.3) ? 150_000 : 50)];
        Array.Fill(record, (byte)random.Next(256));
        return record;
    }

    private static bool AreRecordListsEqual(IReadOnlyList<byte[]> left, List<byte[]> right) =>
        left.Count == right.Count && left.Zip(right).All(pair => pair.First.AsSpan().SequenceEqual(pair.Second));
}
