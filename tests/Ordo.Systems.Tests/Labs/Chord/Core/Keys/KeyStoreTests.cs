using FsCheck;
using FsCheck.Fluent;
using Ordo.Primitives;
using Ordo.Systems.Labs.Chord.Core;
using Ordo.Systems.Labs.Chord.Core.Keys;

namespace Ordo.Systems.Tests.Labs.Chord.Core.Keys;

/// <summary>
/// Tests that the newest version wins in any merge order, and that range queries wrap around the ring correctly.
/// </summary>
public sealed class KeyStoreTests
{
    private static readonly TimeSpan TombstoneRetention = TimeSpan.FromHours(1);
    private static readonly IdSpace FourBitSpace = new(4, KeyHashAlgorithm.Sha1);

    private static Gen<StoreEntry> RandomEntryGenerator =>
        from id in Gen.Choose(0, 15)
        from key in Gen.Elements("a", "b", "c", "")
        from text in Gen.Elements("x", "yy", null)
        from counter in Gen.Choose(1, 5)
        from operationId in Gen.Choose(1, 3)
        select new StoreEntry(
            new EntryName(FourBitSpace.NumberToId(id), key),
            text,
            new EntryVersion((ulong)counter, (ulong)operationId),
            []
        );

    [Fact]
    public void Store_matches_a_dictionary_model() =>
        Prop.ForAll(RandomEntryGenerator.ListOf().ToArbitrary(), entries =>
            {
                var store = new KeyStore(TombstoneRetention);
                var model = new Dictionary<EntryName, StoreEntry>();
                foreach (var entry in entries)
                {
                    var newerEntry = store.MergeEntry(entry, default);
                    var isStale = model.TryGetValue(entry.Name, out var existing) && existing.Version >= entry.Version;
                    Assert.Equal(isStale && existing!.Version > entry.Version, newerEntry is not null);
                    if (!isStale)
                    {
                        model[entry.Name] = entry;
                    }
                }

                Assert.Equal(model.Count, store.EntryCountWithTombstones);
                Assert.Equal(model.Values.Count(entry => !entry.IsTombstone), store.LiveKeyCount);
                Assert.Equal(model.Values.Sum(entry => (long)entry.SizeInBytes), store.SizeInBytes);
                for (var from = 0; from < 16; from++)
                {
                    for (var to = 0; to < 16; to++)
                    {
                        var (start, end) = (FourBitSpace.NumberToId(from), FourBitSpace.NumberToId(to));
                        var expected = model
                            .Values.Where(entry => entry.Name.KeyId.IsInRange(start, end))
                            .OrderBy(entry => GetClockwiseOffset(entry.Name.KeyId, start))
                            .ThenBy(entry => entry.Name.Key, StringComparer.Ordinal);
                        Assert.Equal(
                            expected.Select(entry => entry.Name),
                            store.GetEntriesInRange(start, end).Select(entry => entry.Name)
                        );
                    }
                }
            })
            .CheckWithTestSeed();

    [Fact]
    public void Merge_order_does_not_affect_the_result() =>
        Prop.ForAll(RandomEntryGenerator.ListOf().ToArbitrary(), entries =>
            {
                // In a real ring, a key never has two different values with the same version, so remove such entries
                // from the random input.
                var unique = entries.DistinctBy(entry => (entry.Name, entry.Version)).ToList();
                var (forwardStore, reverseStore) = (new KeyStore(TombstoneRetention), new KeyStore(TombstoneRetention));
                unique.ForEach(entry => forwardStore.MergeEntry(entry, default));
                unique.Reverse();
                unique.ForEach(entry => reverseStore.MergeEntry(entry, default));
                Assert.Equal(
                    forwardStore.GetAll().Select(entry => (entry.Name, entry.Text, entry.Version)),
                    reverseStore.GetAll().Select(entry => (entry.Name, entry.Text, entry.Version))
                );
                Assert.Equal(
                    RangeSplitter.ComputeDigests(forwardStore, RingId.Zero, RingId.Zero),
                    RangeSplitter.ComputeDigests(reverseStore, RingId.Zero, RingId.Zero)
                );
            })
            .CheckWithTestSeed();

    [Theory]
    [InlineData(1UL << 62)]
    [InlineData(1UL << 63)]
    [InlineData(ulong.MaxValue)]
    public void Key_stays_writable_after_a_forged_huge_version_counter(ulong counter)
    {
        var store = new KeyStore(TombstoneRetention);
        var forged = new StoreEntry(
            new EntryName(FourBitSpace.NumberToId(3), "k"),
            "forged",
            new EntryVersion(counter, 9),
            []
        );
        store.MergeEntry(forged, default);
        Assert.Null(
            store.MergeEntry(
                StoreEntry.CreateNextVersion(forged, forged.Name, "next", operationId: 1, maxPurgedCounter: 0),
                default
            )
        );
        Assert.Equal("next", store.Find(forged.Name)!.Text);
    }

    [Fact]
    public void Tombstones_expire_together_on_all_replicas_and_versions_keep_increasing()
    {
        var name = new EntryName(FourBitSpace.NumberToId(3), "k");
        var (owner, replica) = (new KeyStore(TombstoneRetention), new KeyStore(TombstoneRetention));
        var tombstone = StoreEntry.CreateNextVersion(
            StoreEntry.CreateNextVersion(null, name, "x", 7, owner.MaxPurgedVersionCounter),
            name,
            null,
            8,
            owner.MaxPurgedVersionCounter
        );
        owner.MergeEntry(tombstone, default);
        var later = default(Instant) + TimeSpan.FromMinutes(50);
        replica.MergeEntry(owner.WithTombstoneAge(owner.Find(name)!, later), later);
        Assert.Equal(1, replica.EntryCountWithTombstones);

        var end = default(Instant) + TombstoneRetention;
        owner.PurgeTombstones(end);
        replica.PurgeTombstones(end);
        Assert.Equal((0, 0), (owner.EntryCountWithTombstones, replica.EntryCountWithTombstones));
        Assert.True(
            StoreEntry.CreateNextVersion(null, name, "y", 9, owner.MaxPurgedVersionCounter).Version > tombstone.Version
        );
    }

    [Fact]
    public void Split_covers_a_range_without_gaps_or_overlaps()
    {
        var random = new SeededRandom(1);
        for (var i = 0; i < 500; i++)
        {
            var (from, to) = (CreateRandomRingId(random), CreateRandomRingId(random));
            to = i % 7 == 0 ? from : to;
            var subranges = RangeSplitter.Split(from, to);
            Assert.Equal((from, to), (subranges[0].From, subranges[^1].To));
            var id = CreateRandomRingId(random);
            Assert.Equal(
                id.IsInRange(from, to) ? 1 : 0,
                subranges.Count(subrange => subrange.From != subrange.To && id.IsInRange(subrange.From, subrange.To))
            );
            for (var j = 1; j < subranges.Count; j++)
            {
                Assert.Equal(subranges[j - 1].To, subranges[j].From);
            }
        }
    }

    private static RingId CreateRandomRingId(SeededRandom random) =>
        new(new UInt128(random.NextUInt64(), random.NextUInt64()), (uint)random.NextUInt64());

    /// <summary>
    /// Returns a value that sorts IDs in clockwise order, beginning just after <paramref name="start"/>. The start ID
    /// itself sorts last.
    /// </summary>
    private static RingId GetClockwiseOffset(RingId id, RingId start) => id - start - new RingId(0, 1);
}
