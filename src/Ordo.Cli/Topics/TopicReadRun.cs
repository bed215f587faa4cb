using Ordo.Cli.Clients;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Cli.Topics;

/// <summary>
/// Reads and prints a topic page by page. Each request says where to continue, so any member can serve the next page.
/// </summary>
/// <param name="follow">
/// Whether to wait for new messages. Otherwise, the read ends where the topic ended at its start.
/// </param>
/// <param name="limit">The maximum number of messages.</param>
internal sealed class TopicReadRun(ITopic topic, TextWriter output, bool follow, long limit, bool json)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan LongPollTime = TimeSpan.FromSeconds(4);

    private long _remaining = limit;

    private int PageSize => int.CreateSaturating(_remaining);

    public async Task ReadAsync(TopicStart requestedStart)
    {
        var (start, lastOffset) = await BeginAsync(requestedStart);

        // The first read does not wait. If it were repeated after an outage, "the end" would be another offset.
        var page = await topic.ReadPageAsync(start, PageSize);
        while (Print(page.Messages) && (follow || page.NextCursor.Offset <= lastOffset))
        {
            var cursor = page.NextCursor;
            page = await RetryWhileFollowingAsync(() => topic.ReadPageAsync(cursor, PageSize, LongPollTime));
        }
    }

    /// <param name="requestedStart">
    /// Where a new consumer starts, or null. An existing consumer must not have one.
    /// </param>
    /// <param name="acknowledges">Whether to acknowledge each page after printing it.</param>
    public async Task FetchAsync(ITopicConsumer consumer, TopicStart? requestedStart, bool acknowledges)
    {
        var (start, lastOffset) = await BeginAsync(requestedStart ?? TopicStart.Oldest);
        if (await consumer.GetAsync() is null)
        {
            await consumer.CreateAsync(start);
        }
        else if (requestedStart is not null)
        {
            throw new CommandException(
                $"The consumer '{consumer.Name}' already has a position. Move it with 'ordo consumer update'."
            );
        }

        var wait = follow ? LongPollTime : TimeSpan.Zero;
        string? unacknowledged = null;
        for (var hasMore = true; hasMore; )
        {
            var page = await RetryWhileFollowingAsync(() => consumer.FetchAsync(PageSize, wait, after: unacknowledged));
            hasMore = Print(page.Messages) && (follow || !IsLastPage(page, lastOffset));
            unacknowledged = page.AckId ?? unacknowledged;
            if (acknowledges && unacknowledged is { } ackId)
            {
                await RetryWhileFollowingAsync(() => TryAcknowledgeAsync(consumer, ackId));
                unacknowledged = null;
            }
        }
    }

    private static bool IsLastPage(ConsumerMessagePage page, long lastOffset) =>
        page.AckId is null || (!page.Consumer.IsReplaying && page.Messages[^1].Offset >= lastOffset);

    private static async Task<bool> TryAcknowledgeAsync(ITopicConsumer consumer, string ackId)
    {
        try
        {
            await consumer.AcknowledgeAsync(ackId);
            return true;
        }
        catch (OrdoRejectedException rejection) when (rejection.ErrorCode == OrdoErrorCode.ConsumerMoved)
        {
            StandardError.WriteLine("The consumer was moved, so the last messages were not acknowledged.");
            return false;
        }
    }

    /// <summary>Prints messages, and returns false if the limit is reached.</summary>
    private bool Print(IReadOnlyList<TopicMessage> messages)
    {
        MessagePrinter.Print(output, messages, json);
        _remaining -= messages.Count;
        return _remaining > 0;
    }

    /// <summary>Finds or awaits the topic. Returns where to start in it, and where it ends now.</summary>
    private async Task<(TopicStart Start, long LastOffset)> BeginAsync(TopicStart start)
    {
        var info = await topic.GetAsync();
        if (info is null)
        {
            var waitsForTopic = follow && start.Cursor is null or { TopicId: 0, Offset: <= 1 };
            info = waitsForTopic ? await WaitForTopicAsync() : throw ClientErrors.NotFound("topic", topic.Name);
            start = start.Cursor ?? TopicStart.Oldest; // Every message of this topic is newer than the command.
        }

        // Add the topic's ID to the cursor. The read then fails if someone removes the topic and creates it again.
        if (start.Cursor is { TopicId: 0 } cursor)
        {
            start = cursor with { TopicId = info.Id };
        }

        return (start, info.LastOffset);
    }

    private async Task<TopicInfo> WaitForTopicAsync()
    {
        StandardError.WriteLine($"The topic '{topic.Name}' does not exist yet. Waiting for it.");
        while (true)
        {
            await Task.Delay(PollInterval);
            if (await RetryWhileFollowingAsync(() => topic.GetAsync()) is { } info)
            {
                return info;
            }
        }
    }

    /// <summary>
    /// A command that waits for new messages keeps retrying, because the cluster was reachable before and may recover.
    /// </summary>
    private async Task<T> RetryWhileFollowingAsync<T>(Func<Task<T>> call)
    {
        while (true)
        {
            try
            {
                return await call();
            }
            catch (OrdoException failure)
                when (follow && failure is OrdoUnavailableException or OrdoOutcomeUnknownException)
            {
                StandardError.WriteLine(ClientErrors.GetMessage(failure));
                await Task.Delay(PollInterval);
            }
        }
    }
}
