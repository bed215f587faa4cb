using Ordo.Classics.Hosting;
using Ordo.Primitives;
using Ordo.Storage;

namespace Ordo.Classics.Tests.Hosting;

public sealed class JournalTests
{
    [Fact]
    public void A_crash_keeps_every_completed_batch_and_all_or_none_of_the_next()
    {
        foreach (var seed in TestSeed.Range(fixedCount: 30))
        {
            var random = new SeededRandom(seed);
            var disk = new MemoryDisk();
            List<byte[]> durable = [];
            var attempted = durable;
            for (var restart = 0; restart < 4; restart++)
            {
                var journal = Journal.Open(disk, out var recovered);
                Assert.True(AreEqual(recovered, durable) || AreEqual(recovered, attempted), $"Seed {seed}");
                durable = [.. recovered];
                disk.FailAllAfter(random.Below(60));
                try
                {
                    while (true)
                    {
                        var batch = Enumerable.Range(0, 1 + random.Below(3)).Select(_ => RandomRecord(random)).ToList();
                        var replaces = random.Chance(0.3);
                        attempted = replaces ? batch : [.. durable, .. batch];
                        journal.Write(batch, replaces);
                        durable = attempted;
                    }
                }
                catch (Exception error) when (error is IOException or LogBrokenException)
                {
                    disk.Crash(random);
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
                journal.Write([new byte[50_000], [(byte)i]], replacesRecords: true);
            }
        }

        using var reopened = Journal.Open(disk, out var records);
        Assert.Equal([new byte[50_000], [199]], records);
    }

    private static byte[] RandomRecord(SeededRandom random)
    {
        var record = new byte[random.Below(random.Chance(0.3) ? 150_000 : 50)];
        Array.Fill(record, (byte)random.Below(256));
        return record;
    }

    private static bool AreEqual(IReadOnlyList<byte[]> one, List<byte[]> other) =>
        one.Count == other.Count && one.Zip(other).All(pair => pair.First.AsSpan().SequenceEqual(pair.Second));
}
