namespace Ordo.StateMachine.Tests;

public sealed class RecordLogTests
{
    [Fact]
    public void Records_of_any_length_are_readable_across_adds_and_removes()
    {
        foreach (var seed in TestSeed.GetSeeds(5))
        {
            var random = new Primitives.SeededRandom(seed);
            var log = new RecordLog(new RecordTracker(), static _ => default);
            var expected = new Queue<byte[]>();
            for (var step = 0; step < 5000; step++)
            {
                if (random.NextBool(step % 1000 < 600 ? 0.7 : 0.3))
                {
                    var record = new byte[random.NextBool(0.01) ? random.Next(200_000) : random.Next(600)];
                    record.AsSpan().Fill((byte)step);
                    log.Add(record);
                    expected.Enqueue(record);
                }
                else if (expected.TryDequeue(out _))
                {
                    log.RemoveFirst();
                }

                Assert.True(
                    (log.Count, log.SizeBytes) == (expected.Count, expected.Sum(bytes => (long)bytes.Length)),
                    $"seed {seed}, step {step}"
                );
                if (expected.Count > 0)
                {
                    var index = random.Next(expected.Count);
                    Assert.True(
                        log[log.FirstOffset + index].Span.SequenceEqual(expected.ElementAt(index)),
                        $"seed {seed}, step {step}: message {index}"
                    );
                }
            }
        }
    }

    [Fact]
    public async Task Snapshots_and_pages_are_unaffected_by_later_publishing_and_trimming()
    {
        var topics = new TopicDriver();
        topics.SetRetention(new TopicRetention(MaxMessages: 2000));
        for (var i = 0; i < 3000; i++)
        {
            topics.Publish("message " + i);
        }

        var page = topics.ReadPage(topics.TopicDescription.FirstRetainedOffset)!;
        var payloads = page.Messages.Select(message => message.Data.ToArray()).ToList();
        var snapshot = topics.State.CreateSnapshot();
        var expected = snapshot.ToBytes();
        var writeTask = Task.Run(snapshot.ToBytes, TestContext.Current.CancellationToken);
        for (var i = 3000; !writeTask.IsCompleted || i < 8000; i++)
        {
            topics.Publish("message " + i);
        }

        Assert.Equal(expected, await writeTask);
        Assert.Equal(payloads, page.Messages.Select(message => message.Data.ToArray()));
    }
}
