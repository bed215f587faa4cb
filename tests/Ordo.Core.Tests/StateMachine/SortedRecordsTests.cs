using Ordo.Primitives;

namespace Ordo.StateMachine.Tests;

public sealed class SortedRecordsTests
{
    /// <summary>Enough keys for three levels of pages.</summary>
    private const int KeyCount = 3000;

    [Fact]
    public void Every_version_matches_a_sorted_dictionary()
    {
        var seed = TestSeed.Get();
        var random = new SeededRandom((ulong)seed);
        var model = new SortedDictionary<int, byte[]>();
        var records = SortedRecords.Empty;
        var versions = new List<(SortedRecords Records, SortedDictionary<int, byte[]> Model)>();
        for (var step = 0; step < 40_000; step++)
        {
            // The set alternately grows and shrinks, so that pages are both split and dropped.
            var isGrowing = step / 10_000 % 2 == 0;
            var number = random.Next(KeyCount);
            var found = records.Find(CreateKey(number));
            model.Remove(number, out var expected);
            byte[]? previous;
            if (random.NextBool(isGrowing ? 0.8 : 0.01))
            {
                model[number] = CreateRecord(number);
                records = records.With(model[number], out previous);
            }
            else
            {
                records = records.Without(CreateKey(number), out previous);
            }

            Assert.True(found == expected && previous == expected, $"seed {seed}, step {step}");
            if (step % 500 == 0)
            {
                versions.Add((records, new(model)));
            }
        }

        Assert.All(versions, version =>
        {
            var start = random.Next(KeyCount + 1);
            var tail = version.Model.Where(entry => entry.Key >= start).Select(entry => entry.Value);
            Assert.True(version.Records.EnumerateFrom([]).SequenceEqual(version.Model.Values), $"seed {seed}");
            Assert.True(version.Records.EnumerateFrom(CreateKey(start)).SequenceEqual(tail), $"seed {seed}");

            var shortened = version.Records.WithoutKeysBefore(CreateKey(start));
            var first = CreateRecord(0);
            Assert.True(shortened.EnumerateAll().SequenceEqual(tail), $"seed {seed}");
            Assert.True(shortened.With(first, out _).EnumerateFrom([]).First() == first, $"seed {seed}");
        });
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Can_be_filled_and_emptied_from_either_end(bool isAscending)
    {
        var all = Enumerable.Range(0, KeyCount).OrderBy(n => isAscending ? n : -n).Select(CreateRecord).ToList();
        var records = all.Aggregate(SortedRecords.Empty, (set, record) => set.With(record, out _));

        foreach (var record in all)
        {
            records = records.Without(SortedRecords.GetKey(record), out var removed);
            Assert.Same(record, removed);
        }

        Assert.Empty(records.EnumerateFrom([]));
        Assert.Single(records.With(all[0], out _).EnumerateFrom([]));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(32)]
    [InlineData(1025)]
    public void Set_that_was_built_at_once_can_be_changed(int count)
    {
        var even = Enumerable.Range(0, count).Select(half => CreateRecord(2 * half)).ToList();
        var odd = Enumerable.Range(0, count).Select(half => CreateRecord((2 * half) + 1)).ToList();
        var records = SortedRecords.FromSorted(even);
        Assert.Equal(even, records.EnumerateAll());

        records = odd.Aggregate(records, (set, record) => set.With(record, out _));
        records = even.Aggregate(records, (set, record) => set.Without(SortedRecords.GetKey(record), out _));

        Assert.Equal(odd, records.EnumerateAll());
    }

    private static byte[] CreateKey(int number) => SortedRecords.GetKey(CreateRecord(number)).ToArray();

    private static byte[] CreateRecord(int number)
    {
        var writer = new ByteWriter();
        new TreeNode($"/{number:D4}").WriteTo(writer);
        return writer.ToArray();
    }
}
