using Ordo.Primitives;

namespace Ordo.StateMachine.Tests;

public sealed class KeyQueueTests
{
    [Theory]
    [InlineData(10, 1L)]
    [InlineData(50_000, uint.MaxValue - 20_000L)] // The index is sharded, and its 32-bit offsets wrap around.
    public void Finds_the_same_records_as_a_dictionary_while_it_grows_and_shrinks(int maxCount, long firstOffset)
    {
        var seed = TestSeed.Get();
        var random = new Random(seed);
        var scratch = new ByteWriter();
        var queue = new KeyQueue(new RecordTracker(), new IdempotencyKeyTable("orders", ownerUserId: 0), id: 1);
        queue.Records.SetFirstOffset(firstOffset);
        var newestByKey = new Dictionary<KeyDigest, IdempotencyRecord?>();
        var isGrowing = true;
        for (var step = 0; step < 300_000; step++)
        {
            isGrowing = queue.Count == 0 || (isGrowing && queue.Count < maxCount);
            var key = new KeyDigest((UInt128)random.Next(2 * maxCount));

            // A key is added again only after its earlier record has expired. That record may still be in the queue.
            var newest = newestByKey.GetValueOrDefault(key);
            var found = queue.Find(key, timeMs: newest?.ExpiresAtMs - 1 ?? 0);
            if (found != newest || queue.Find(key, timeMs: step) is not null)
            {
                Assert.Fail($"Seed {seed}, step {step}: the lookup of {key} returned '{found}'.");
            }

            if (queue.Count == 0 || random.NextDouble() < (isGrowing ? 0.8 : 0.2))
            {
                var record = new IdempotencyRecord(
                    Kind: 1,
                    key,
                    queue.Id,
                    Fingerprint: 0,
                    step,
                    ExpiresAtMs: step + 1,
                    OwnerUserId: 0
                );
                queue.Add(record, scratch);
                newestByKey[key] = record;
                continue;
            }

            if (newestByKey[queue.Oldest.Key] == queue.Oldest)
            {
                newestByKey.Remove(queue.Oldest.Key);
            }

            queue.RemoveOldest();
        }
    }

    /// <summary>The expected bytes begin the SHA-256 example in FIPS 180-2, appendix B.1.</summary>
    [Fact]
    public void Record_holds_the_first_half_of_the_SHA256_hash_of_its_key()
    {
        var writer = new ByteWriter();
        new IdempotencyRecord { Key = KeyDigest.Of("abc")!.Value }.WriteTo(writer);
        Assert.Equal("BA7816BF8F01CFEA414140DE5DAE2223", Convert.ToHexString(writer.WrittenSpan[1..17]));
    }
}
