using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// PROMISES 19: all readers, at all members, find the same message at the same offset, none missed and none doubled.
/// </summary>
internal sealed class SameMessages(OffsetsInOrder given)
{
    /// <summary>A reader got messages from a place on, and where to go on.</summary>
    public void Seen(TopicPlace from, TopicPage page)
    {
        var next = from.Next;
        foreach (var message in page.Messages)
        {
            var text = OffsetsInOrder.TextOf(message.Data);
            if (message.Offset != next || text != given.At(page.Topic, next))
            {
                throw Broken(
                    $"a reader at offset {next} of topic {page.Topic} got {text} as {message.Offset}, it was {given.At(page.Topic, next)}"
                );
            }

            next++;
        }

        if (
            page.Messages.Count == 0
            || page.Next != new TopicPlace(page.Topic, next)
            || (from.Topic != 0 && from.Topic != page.Topic)
        )
        {
            throw Broken(
                $"a reader at {from} got {page.Messages.Count} messages of topic {page.Topic} and was sent to {page.Next}"
            );
        }
    }

    /// <summary>
    /// A reader that has come so far was told that there is nothing more, when all members had everything.
    /// </summary>
    public void Ended(TopicPlace at)
    {
        if (given.At(at.Topic, at.Next) is { } message)
        {
            throw Broken($"a reader at {at} was told that there is nothing, but there is {message}");
        }
    }

    private static Violation Broken(string what) => new(nameof(SameMessages), what);
}
