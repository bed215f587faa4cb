using Ordo.Cli.Clients;
using Ordo.Cli.Commands;
using Ordo.Cli.Consumers;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Cli.Topics;

/// <summary>Says what a command is about to discard, and asks for confirmation unless --yes was given.</summary>
internal sealed class TopicConfirmations(OrdoClient client, ITopic topic, bool isConfirmed)
{
    public async Task ConfirmTrimAsync(long before)
    {
        var info = await GetInfoAsync();
        if (before > info.FirstOffset)
        {
            var losses = await ConsumerLosses.DescribeAsync(client, info, before);
            Confirm($"This permanently deletes the messages of '{topic.Name}' before offset {before}. {losses}");
        }
    }

    /// <remarks>A lower limit needs confirmation even if it trims nothing yet, because it can at any time.</remarks>
    public async Task ConfirmRetentionAsync(TopicRetention requested)
    {
        var info = await GetInfoAsync();
        var current = info.Retention;
        var isLower =
            requested.MaxMessages < (current.MaxMessages ?? long.MaxValue)
            || requested.MaxBytes < (current.MaxBytes ?? long.MaxValue)
            || requested.MaxAge < (current.MaxAge ?? TimeSpan.MaxValue);
        if (isLower)
        {
            var firstOffset = await EstimateFirstOffsetAsync(info, requested);
            var losses = await ConsumerLosses.DescribeAsync(client, info, firstOffset);
            Confirm($"The lower retention can delete messages of '{topic.Name}', even unread ones. {losses}");
        }
    }

    public async Task ConfirmTopicDeletionAsync()
    {
        var info = await GetInfoAsync();
        var losses = await ConsumerLosses.DescribeAsync(client, info, info.LastOffset + 1, deletesConsumers: true);
        var effect = $"This permanently deletes the topic '{topic.Name}' with its messages and consumers. {losses}";
        if (isConfirmed || Console.IsInputRedirected)
        {
            Confirm(effect);
        }
        else
        {
            Confirmation.Confirm(effect, "name", topic.Name);
        }
    }

    public void ConfirmConsumerDeletion(ConsumerInfo consumer)
    {
        var unread = ConsumerLosses.CountUnread(consumer, before: long.MaxValue);
        Confirm(
            $"This permanently deletes the consumer '{consumer.Name}' of '{topic.Name}', which has "
                + $"{ConsumerLosses.DescribeBacklog(unread, consumer.DeadLetterCount)}."
        );
    }

    /// <summary>Returns a fixed position, so that the move cannot also skip messages that arrive meanwhile.</summary>
    public async Task<TopicStart> ConfirmMoveAsync(ConsumerInfo consumer, TopicStart start)
    {
        if (start == TopicStart.Oldest)
        {
            return start;
        }

        var end = consumer.NextOffset + consumer.Lag;
        if (start.Cursor?.Offset > end)
        {
            throw new RequestFailedException(
                OrdoErrorCode.NotFound,
                $"The offset is beyond the end of the topic '{topic.Name}'. Use at most {end}."
            );
        }

        var target = start.Cursor ?? await ResolveAsync(start);
        var skipped = target.Offset - consumer.NextOffset - consumer.TrimmedCount;
        if (skipped > 0)
        {
            Confirm(
                $"The consumer '{consumer.Name}' of '{topic.Name}' will skip "
                    + $"{ConsumerLosses.DescribeBacklog(skipped, deadLetters: 0)}."
            );
        }

        return target;
    }

    /// <summary>Returns the offset before which new limits trim now. For a size, it is an upper bound.</summary>
    private async Task<long> EstimateFirstOffsetAsync(TopicInfo info, TopicRetention retention)
    {
        var first = info.Bytes > retention.MaxBytes ? info.LastOffset : info.FirstOffset;
        if (retention.MaxMessages is { } count)
        {
            first = Math.Max(first, info.LastOffset + 1 - count);
        }

        if (retention.MaxAge is { } age)
        {
            var oldest = await ResolveAsync(TopicStart.Since(TimeProvider.System.GetUtcNow() - age));
            first = Math.Max(first, oldest.Offset);
        }

        return first;
    }

    private async Task<TopicCursor> ResolveAsync(TopicStart start)
    {
        var page = await topic.ReadAsync(start, limit: 1);
        return new TopicCursor(page.NextOffset - page.Messages.Count, page.TopicId);
    }

    private async Task<TopicInfo> GetInfoAsync() =>
        await topic.GetAsync() ?? throw ClientErrors.TopicNotFound(topic.Name);

    private void Confirm(string effect)
    {
        if (!isConfirmed && Console.IsInputRedirected)
        {
            throw CommandException.Usage($"{effect} In a script, that needs --yes. Nothing was changed.");
        }

        StandardError.WriteLine(effect);
        if (!isConfirmed)
        {
            Confirmation.ConfirmPlan();
        }
    }
}
