using Ordo.Primitives;

namespace Ordo.StateMachine.Tests;

/// <summary>Tests the tail, whose memory the next tail reuses.</summary>
public sealed class MemoryHistoryTests
{
    private static readonly HistoryTable[] Tables = Enum.GetValues<HistoryTable>();

    [Theory]
    [InlineData(1UL)]
    [InlineData(2UL)]
    public void Reused_tails_match_a_sorted_dictionary(ulong seed)
    {
        var random = new SeededRandom(seed);
        var tail = new MemoryHistory();
        List<(HistoryItem Item, string Description)> keptByReaders = [];
        for (var round = 0; round < 12; round++)
        {
            var model = Tables.ToDictionary(table => table, _ => new SortedDictionary<HistoryKey, string>());
            for (var count = random.Next(round % 4 == 3 ? 10 : 6000); count > 0; count--)
            {
                var value = new byte[random.Next(random.Next(500) == 0 ? 300_000 : 400)];
                Array.Fill(value, (byte)random.Next(256));
                var (table, item) = (Tables[random.Next(Tables.Length)], new HistoryItem(PickKey(), round, value));
                tail.Add(table, item);
                model[table][item.Key] = Describe(item);
            }

            foreach (var (table, expected) in model)
            {
                HistoryKey[] keys = [.. Enumerable.Range(0, 64).Select(_ => PickKey())];
                var present = tail.FindPresent(table, keys);
                var found = keys.Select(key => tail.Find(table, key)).OfType<HistoryItem>().ToList();

                Assert.Equal(expected.Values, tail.ReadAll(table).Select(Describe));
                Assert.Equal(keys.Select(expected.ContainsKey), keys.Select((_, i) => (present & (1UL << i)) != 0));
                Assert.Equal(keys.Where(expected.ContainsKey).Select(key => expected[key]), found.Select(Describe));
                keptByReaders.AddRange(found.Select(item => (item, Describe(item))));
            }

            var start = PickKey();
            var scanned = tail.Scan(HistoryTable.Records, start, isDescending: false).ToList();
            var end = start with { Offset = ulong.MaxValue };
            var following = model[HistoryTable.Records].Where(entry => entry.Key >= start && entry.Key <= end);
            Assert.Equal(following.Select(entry => entry.Value), scanned.Select(Describe));
            keptByReaders.AddRange(scanned.Select(item => (item, Describe(item))));

            tail = new MemoryHistory(recycled: tail);
            Assert.Equal(0, tail.SizeBytes);
        }

        Assert.All(keptByReaders, kept => Assert.Equal(kept.Description, Describe(kept.Item)));

        HistoryKey PickKey() => new((ulong)random.Next(3), (ulong)random.Next(3), (ulong)random.Next(300));
    }

    [Theory]
    [InlineData(100_000, true)]
    [InlineData(256 * 1024, false)] // The next tail reuses a block of exactly this size.
    [InlineData(1_000_000, true)]
    public void Readers_share_a_large_value_that_no_later_tail_overwrites(int length, bool isShared)
    {
        var (tail, key) = (new MemoryHistory(), new HistoryKey(1, 0, 1));
        tail.Add(HistoryTable.Messages, new HistoryItem(key, 0, new byte[length]));
        var found = tail.Find(HistoryTable.Messages, key)!.Value.Value;
        var scanned = tail.Scan(HistoryTable.Messages, key, isDescending: false).Single().Value;

        new MemoryHistory(recycled: tail).Add(HistoryTable.Messages, new HistoryItem(key, 0, new byte[] { 1 }));

        Assert.Equal(isShared, found.Span.Overlaps(scanned.Span));
        Assert.Equal(new byte[length], found.ToArray());
    }

    [Fact]
    public void Reader_of_a_reused_tail_fails_instead_of_missing_a_key()
    {
        var (tail, key) = (new MemoryHistory(), new HistoryKey(1, 2, 3));
        Array.ForEach(Tables, table => tail.Add(table, new HistoryItem(key, 0, new byte[1])));
        using var scan = tail.Scan(HistoryTable.Records, key, isDescending: false).GetEnumerator();
        Assert.True(scan.MoveNext());

        _ = new MemoryHistory(recycled: tail);

        Assert.Throws<ObjectDisposedException>(() => scan.MoveNext());
        foreach (var table in Tables)
        {
            Assert.Throws<ObjectDisposedException>(() => tail.Find(table, key));
            Assert.Throws<ObjectDisposedException>(() => tail.FindPresent(table, [key]));
            Assert.Throws<ObjectDisposedException>(() => tail.ReadAll(table).Any());
        }
    }

    [Fact]
    public void Keys_that_share_most_of_their_bits_are_spread_over_the_table()
    {
        const int Count = 1 << 12;
        Func<ulong, HistoryKey>[] patterns =
        [
            i => new(1, i, 0),
            i => new(1, i << 52, 0),
            i => new(1, 0, i << 32),
            i => new(1, i, i),
            i => new(1, i, 0 - i),
        ];
        foreach (var pattern in patterns)
        {
            var positions = Enumerable.Range(0, Count).Select(i => pattern((ulong)i).GetHashCode() & (Count - 1));

            // Random positions hit 63% of the cells.
            Assert.InRange(positions.Distinct().Count(), Count / 2, Count);
        }
    }

    [Fact]
    public void Busy_state_fills_its_later_tails_without_allocating()
    {
        var layers = new OrdoState().History;
        var value = new byte[100];

        var allocatedBytes = Enumerable.Range(0, 5).Select(_ => FillAndStoreTail()).ToList();

        Assert.InRange(allocatedBytes[^1], 0, allocatedBytes[0] / 10);

        long FillAndStoreTail()
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            for (var i = 0UL; i < 40_000; i++)
            {
                layers.Tail.Add(Tables[i % 4], new HistoryItem(new HistoryKey(1, 0, i), 0, value));
            }

            layers.Freeze();
            layers.FrozenTails[0].MarkStored();
            layers.ReleaseStoredTails();
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    private static string Describe(HistoryItem item) => $"{item.Key} {item.Stamp} {item.ComputeHash()}";
}
