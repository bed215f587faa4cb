using Ordo.Client;

namespace Ordo.Cli.Consumers;

/// <summary>Names the consumers that lose something if messages are discarded.</summary>
internal static class ConsumerLosses
{
    private const int MaxNamedConsumers = 100;
    private const int MaxConcurrentReads = 16;

    /// <summary>Returns a sentence about those who have not read all messages before an offset.</summary>
    /// <param name="deletesConsumers">Whether the topic's consumers are affected even if they have caught up.</param>
    public static async Task<string> DescribeAsync(
        OrdoClient client,
        TopicInfo topic,
        long before,
        bool deletesConsumers = false
    )
    {
        List<string> losses = [];
        await foreach (var consumer in client.GetTopic(topic.Name).ListConsumersAsync())
        {
            var unread = CountUnread(consumer, before);
            if (unread > 0 || deletesConsumers)
            {
                var deadLetters = deletesConsumers ? consumer.DeadLetterCount : 0;
                losses.Add($"'{consumer.Name}' ({DescribeBacklog(unread, deadLetters)})");
            }
        }

        // A topic does not know whose dead letters it holds, so look at the consumers of all topics.
        if (before > topic.FirstOffset)
        {
            var owners = ListAllAsync(client)
                .Where(consumer => consumer.DeadLetterTopic == topic.Name && consumer.DeadLetterCount > 0);
            await foreach (var owner in owners)
            {
                losses.Add($"'{owner.Name}' of '{owner.Topic}' (up to {Count(owner.DeadLetterCount, "dead letter")})");
            }
        }

        var more = losses.Count > MaxNamedConsumers ? $" and {losses.Count - MaxNamedConsumers:N0} more" : "";
        return losses.Count == 0
            ? "No consumer that you may see loses a message now."
            : $"Affected consumers: {string.Join(", ", losses.Take(MaxNamedConsumers))}{more}.";
    }

    /// <summary>Lists the consumers of all topics that the user may read.</summary>
    public static IAsyncEnumerable<ConsumerInfo> ListAllAsync(OrdoClient client) =>
        ListAllAsync(client.ListTopicsAsync(), topic => client.GetTopic(topic).ListConsumersAsync());

    /// <summary>Lists the consumers in the order of their topics. It reads several topics at a time.</summary>
    public static async IAsyncEnumerable<ConsumerInfo> ListAllAsync(
        IAsyncEnumerable<TopicInfo> topics,
        Func<string, IAsyncEnumerable<ConsumerInfo>> listConsumers
    )
    {
        await foreach (var group in topics.Where(topic => topic.ConsumerCount > 0).Chunk(MaxConcurrentReads))
        {
            var lists = await Task.WhenAll(group.Select(topic => ListIfTopicExistsAsync(listConsumers(topic.Name))));
            foreach (var consumer in lists.SelectMany(list => list))
            {
                yield return consumer;
            }
        }
    }

    /// <summary>Another command may have deleted the topic since it was listed.</summary>
    private static async Task<List<ConsumerInfo>> ListIfTopicExistsAsync(IAsyncEnumerable<ConsumerInfo> consumers)
    {
        try
        {
            return await consumers.ToListAsync();
        }
        catch (OrdoRejectedException rejection) when (rejection.ErrorCode == OrdoErrorCode.TopicNotFound)
        {
            return [];
        }
    }

    /// <summary>Counts the retained messages before an offset that a consumer has not acknowledged.</summary>
    public static long CountUnread(ConsumerInfo consumer, long before)
    {
        var end = Math.Min(before, consumer.NextOffset + consumer.Lag);
        return Math.Max(0, end - consumer.NextOffset - consumer.TrimmedCount);
    }

    public static string DescribeBacklog(long unread, long deadLetters) =>
        Count(unread, "unread message") + (deadLetters > 0 ? $" and {Count(deadLetters, "dead letter")}" : "");

    private static string Count(long count, string noun) => count == 1 ? $"1 {noun}" : $"{count:N0} {noun}s";
}
