using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>Checks that all readers see the same message at each offset, without gaps or duplicates.</summary>
internal sealed class TopicReadChecker(TopicOffsetChecker offsets)
{
    /// <summary>Derives the headers of a message from its text, so that every reader can check them.</summary>
    public static Dictionary<string, string>? GetHeaders(string text) =>
        text.EndsWith('7') ? new() { ["text"] = text } : null;

    public static void CheckHeaders(StoredMessage message)
    {
        var text = TopicOffsetChecker.DecodeMessageText(message.Data);
        if (!message.DecodeHeaders().SequenceEqual(GetHeaders(text) ?? []))
        {
            throw CreateViolation($"message {text} has the headers {string.Join(", ", message.DecodeHeaders())}");
        }
    }

    /// <summary>Checks the messages and the next cursor of a page.</summary>
    public void CheckPage(TopicCursor from, TopicPage page)
    {
        var next = from.NextOffset;
        foreach (var message in page.Messages)
        {
            var text = TopicOffsetChecker.DecodeMessageText(message.Data);
            if (message.Offset != next || text != offsets.FindMessage(page.TopicId, next))
            {
                throw CreateViolation(
                    $"a reader at offset {next} of topic {page.TopicId} got {text} as {message.Offset} instead of "
                        + $"{offsets.FindMessage(page.TopicId, next)}"
                );
            }

            CheckHeaders(message);
            next++;
        }

        if (
            page.Messages.Count == 0
            || page.NextCursor != new TopicCursor(page.TopicId, next)
            || (from.TopicId != 0 && from.TopicId != page.TopicId)
        )
        {
            throw CreateViolation(
                $"a reader at {from} got {page.Messages.Count} messages of topic {page.TopicId} and the next cursor "
                    + $"{page.NextCursor}"
            );
        }
    }

    /// <summary>Checks that no message exists at the cursor. Call it only after all members have caught up.</summary>
    public void CheckEndOfTopic(TopicCursor cursor)
    {
        if (offsets.FindMessage(cursor.TopicId, cursor.NextOffset) is { } message)
        {
            throw CreateViolation($"a reader at {cursor} reached the end without receiving {message}");
        }
    }

    private static InvariantViolationException CreateViolation(string description) =>
        new(nameof(TopicReadChecker), description);
}
