using Ordo.Cli.Consumers;
using Ordo.Client;

namespace Ordo.Cli.Tests.Consumers;

public sealed class ConsumerLossesTests
{
    [Fact]
    public async Task Several_topics_are_read_at_a_time_and_listed_in_order()
    {
        var names = Enumerable.Range(10, 40).Select(number => $"t{number}").ToList();
        var topics = names
            .Select(name => new TopicInfo
            {
                Name = name,
                ConsumerCount = 1,
                Retention = new(),
            })
            .ToAsyncEnumerable();
        var firstReply = new TaskCompletionSource();
        var readCount = 0;

        var listing = ConsumerLosses.ListAllAsync(topics, ListAsync).ToListAsync(TestContext.Current.CancellationToken);
        Assert.Equal(16, readCount);

        firstReply.SetResult();
        Assert.Equal(names.Except(["t12"]), (await listing).Select(consumer => consumer.Topic));

        async IAsyncEnumerable<ConsumerInfo> ListAsync(string topic)
        {
            readCount++;
            await (topic == "t10" ? firstReply.Task : Task.CompletedTask);
            yield return topic == "t12"
                ? throw new OrdoRejectedException(OrdoErrorCode.TopicNotFound, "The topic was deleted.")
                : new ConsumerInfo { Topic = topic, Name = "billing" };
        }
    }
}
