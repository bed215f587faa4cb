namespace Ordo.StateMachine.Tests;

public sealed class RecordLogTests
{
    [Fact]
    public void Messages_of_any_length_are_found_while_others_come_and_go()
    {
        foreach (var seed in TestSeed.Range(5))
        {
            var random = new Primitives.SeededRandom(seed);
            var log = new RecordLog();
            var kept = new Queue<byte[]>();
            for (var step = 0; step < 5000; step++)
            {
                if (random.Chance(step % 1000 < 600 ? 0.7 : 0.3))
                {
                    var record = new byte[random.Chance(0.01) ? random.Below(200_000) : random.Below(600)];
                    record.AsSpan().Fill((byte)step);
                    log.Add(record);
                    kept.Enqueue(record);
                }
                else if (kept.TryDequeue(out _))
                {
                    log.RemoveFirst();
                }

                Assert.True(
                    (log.Count, log.Bytes) == (kept.Count, kept.Sum(each => (long)each.Length)),
                    $"seed {seed}, step {step}"
                );
                if (kept.Count > 0)
                {
                    var at = random.Below(kept.Count);
                    Assert.True(
                        log[log.First + at].Span.SequenceEqual(kept.ElementAt(at)),
                        $"seed {seed}, step {step}: message {at}"
                    );
                }
            }
        }
    }

    [Fact]
    public async Task What_was_captured_or_read_stays_while_messages_come_and_go()
    {
        var topics = new TopicDriver();
        topics.Limit(new TopicLimits(MaxMessages: 2000));
        for (var i = 0; i < 3000; i++)
        {
            topics.Publish("message " + i);
        }

        var page = topics.Read(topics.View.First)!;
        var texts = page.Messages.Select(each => each.Data.ToArray()).ToList();
        var image = topics.State.Capture();
        var expected = image.Bytes();
        var written = Task.Run(image.Bytes, TestContext.Current.CancellationToken);
        for (var i = 3000; !written.IsCompleted || i < 8000; i++)
        {
            topics.Publish("message " + i);
        }

        Assert.Equal(expected, await written);
        Assert.Equal(texts, page.Messages.Select(each => each.Data.ToArray()));
    }
}
