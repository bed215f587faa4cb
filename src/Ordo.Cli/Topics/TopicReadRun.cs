using System.CommandLine;
using Ordo.Cli.Clients;
using Ordo.Cli.Commands;
using Ordo.Cli.Consumers;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Cli.Topics;

/// <summary>
/// Reads and prints a topic page by page. Each request says where to continue, so any member can serve the next page.
/// </summary>
/// <param name="isWatching">
/// Whether to wait for new messages. Otherwise, the read ends where the topic ended at its start.
/// </param>
/// <param name="limit">The maximum number of messages, or null for all.</param>
internal sealed class TopicReadRun(ParseResult parsed, ITopic topic, bool isWatching, long? limit) : IDisposable
{
    private const int MaxPageSize = 1000;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan LongPollTime = TimeSpan.FromSeconds(4);

    private readonly TextWriter _output = StandardOutput.OpenBuffered();
    private long _remaining = limit ?? long.MaxValue;

    private int PageSize => (int)Math.Min(_remaining, MaxPageSize);

    public async Task ReadAsync(TopicStart requestedStart, bool mustExist)
    {
        var (start, lastOffset) = await BeginAsync(requestedStart, mustExist);

        // The first read does not wait. If it were repeated after an outage, "the end" would be another offset.
        var page = await topic.ReadAsync(start, PageSize);
        while (Print(page.Messages) && (isWatching || page.NextCursor.Offset <= lastOffset))
        {
            var cursor = page.NextCursor;
            page = await RetryWhileWatchingAsync(() => topic.ReadAsync(cursor, PageSize, LongPollTime));
        }
    }

    /// <summary>Prints the data of the first message, and nothing else.</summary>
    public async Task PrintFirstDataAsync(TopicStart requestedStart)
    {
        var (start, _) = await BeginAsync(requestedStart, mustExist: true);
        if ((await topic.ReadAsync(start, 1)).Messages is not [var message, ..])
        {
            throw new CommandException($"The topic '{topic.Name}' has no message there. Choose an earlier start.");
        }

        RawData.Print(message.Data.Span);
    }

    /// <param name="acknowledges">Whether to acknowledge each page after printing it.</param>
    /// <param name="ownLock">The lock to hold while printing, or null.</param>
    public async Task FetchAsync(ITopicConsumer consumer, bool acknowledges, ConsumerLock? ownLock)
    {
        var (_, lastOffset) = await BeginAsync(TopicStart.Oldest, mustExist: true);
        string? unacknowledged = null;
        for (var hasMore = true; hasMore; )
        {
            var page = await FetchPageAsync(consumer, ownLock, after: unacknowledged);
            hasMore = Print(page.Messages) && (isWatching || !IsLastPage(page, lastOffset));
            unacknowledged = page.AckId ?? unacknowledged;
            if (acknowledges && unacknowledged is { } ackId)
            {
                StandardOutput.FlushToDisk();
                await RetryWhileWatchingAsync(() => TryAcknowledgeAsync(consumer, ackId));
                unacknowledged = null;
            }
        }
    }

    /// <summary>Runs a program for each message, and acknowledges those for which it has succeeded.</summary>
    public async Task HandleAsync(ITopicConsumer consumer, MessageCommand program, ConsumerLock? ownLock)
    {
        var (_, lastOffset) = await BeginAsync(TopicStart.Oldest, mustExist: true);
        CommandException? failure = null;
        while (_remaining > 0)
        {
            var page = await FetchPageAsync(consumer, ownLock, after: null);
            var isPastEnd = !page.Consumer.Replaying && page.Consumer.NextOffset > lastOffset;
            if (!isWatching && (page.AckId is null || isPastEnd))
            {
                return;
            }

            var batch = new MessageBatch(page, TimeProvider.System, ackId =>
                RetryWhileWatchingAsync(() => TryAcknowledgeAsync(consumer, ackId))
            );
            await batch.RunAsync(TryHandleAsync);
            if (failure is not null)
            {
                throw failure;
            }
        }

        async Task<bool> TryHandleAsync(TopicMessage message)
        {
            if (ownLock is { IsHeld: false })
            {
                return false;
            }

            try
            {
                await program.RunAsync(message);
                _remaining--;
            }
            catch (CommandException exception)
            {
                failure = exception;
            }

            return failure is null;
        }
    }

    public void Dispose() => _output.Dispose();

    private static bool IsLastPage(ConsumerMessagePage page, long lastOffset) =>
        page.AckId is null || (!page.Consumer.Replaying && page.Messages[^1].Offset >= lastOffset);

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

    /// <summary>Fetches again if the lock is lost meanwhile, because another process can get the same page.</summary>
    private async Task<ConsumerMessagePage> FetchPageAsync(
        ITopicConsumer consumer,
        ConsumerLock? ownLock,
        string? after
    )
    {
        while (true)
        {
            var page = await RetryWhileWatchingAsync(async () =>
            {
                await (ownLock?.EnsureHeldAsync() ?? Task.CompletedTask);
                return await consumer.FetchAsync(PageSize, isWatching ? LongPollTime : TimeSpan.Zero, after);
            });
            if (ownLock is null or { IsHeld: true })
            {
                return page;
            }
        }
    }

    /// <summary>Prints messages, and returns false if the limit is reached.</summary>
    private bool Print(IReadOnlyList<TopicMessage> messages)
    {
        MessagePrinter.Print(parsed, _output, messages);
        _remaining -= messages.Count;
        return _remaining > 0;
    }

    /// <summary>Finds or awaits the topic. Returns where to start in it, and where it ends now.</summary>
    private async Task<(TopicStart Start, long LastOffset)> BeginAsync(TopicStart start, bool mustExist)
    {
        var info = await topic.GetAsync();
        if (info is null)
        {
            var waitsForTopic = !mustExist && start.Cursor is null or { TopicId: null, Offset: <= 1 };
            info = waitsForTopic ? await WaitForTopicAsync() : throw ClientErrors.TopicNotFound(topic.Name);
            start = start.Cursor ?? TopicStart.Oldest; // Every message of this topic is newer than the command.
        }

        // Add the topic's ID to the cursor. The read then fails if someone deletes the topic and creates it again.
        if (start.Cursor is { TopicId: null } cursor)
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
            if (await RetryWhileWatchingAsync(() => topic.GetAsync()) is { } info)
            {
                return info;
            }
        }
    }

    /// <summary>
    /// A command that waits for new messages keeps retrying, because the cluster was reachable before and may recover.
    /// </summary>
    private async Task<T> RetryWhileWatchingAsync<T>(Func<Task<T>> call)
    {
        while (true)
        {
            try
            {
                return await call();
            }
            catch (OrdoException failure)
                when (isWatching && failure is OrdoUnavailableException or OrdoOutcomeUnknownException)
            {
                StandardError.WriteLine(ClientErrors.GetMessage(failure));
                await Task.Delay(PollInterval);
            }
        }
    }
}
