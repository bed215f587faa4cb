using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// INVARIANTS 19: all readers, at all members, find the same message at the same offset, none missed and none doubled.
/// </summary>
internal sealed class TopicReadChecker(TopicOffsetChecker offsets)
{
    /// <summary>A reader got messages from a place on, and where to go on.</summary>
    public void CheckPage(TopicCursor from, TopicPage page)
    {
        var next = from.NextOffset;
        foreach (var message in page.Messages)
        {
            var text = TopicOffsetChecker.DecodeMessageText(message.Data);
            if (message.Offset != next || text != offsets.FindMessage(page.TopicId, next))
            {
                throw CreateViolation(
                    $"a reader at offset {next} of topic {page.TopicId} got {text} as {message.Offset}, it was {offsets.FindMessage(page.TopicId, next)}"
                );
            }

            next++;
        }

        if (
            page.Messages.Count == 0
            || page.NextCursor != new TopicCursor(page.TopicId, next)
            || (from.TopicId != 0 && from.TopicId != page.TopicId)
        )
        {
            throw CreateViolation(
                $"a reader at {from} got {page.Messages.Count} messages of topic {page.TopicId} and was sent to {page.NextCursor}"
            );
        }
    }

    /// <summary>
    /// A reader that has come so far was told that there is nothing more, when all members had everything.
    /// </summary>
    public void CheckEndOfTopic(TopicCursor cursor)
    {
        if (offsets.FindMessage(cursor.TopicId, cursor.NextOffset) is { } message)
        {
            throw CreateViolation($"a reader at {cursor} was told that there is nothing, but there is {message}");
        }
    }

    private static InvariantViolationException CreateViolation(string description) =>
        new(nameof(TopicReadChecker), description);
}
