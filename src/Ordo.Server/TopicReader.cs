using Ordo.Server.Runtime;
using Ordo.StateMachine;

namespace Ordo.Server;

/// <summary>Continues reading a topic page by page, and waits for new messages at its end.</summary>
/// <remarks>
/// The caller must first read the topic with the consistency that the client requested. This class reads only local
/// state, which is never older than that first read. It does not read ahead, so a slow client holds at most one page.
/// </remarks>
internal sealed class TopicReader(MemberHost member, string topic, TopicCursor from, TimeSpan deadline)
{
    /// <summary>
    /// Whether to wait for a missing topic to be created. This applies only when reading from the start of the topic.
    /// </summary>
    public bool WaitsForTopicCreation { get; init; }

    private TopicCursor _nextCursor = from;

    /// <summary>Waits for the next messages. Returns them, or the reason why reading cannot continue.</summary>
    public async Task<ReadOutcome<TopicPage>> WaitForNextPageAsync(
        CancellationToken cancellation,
        int limit = TopicRules.MaxPageMessages
    )
    {
        var outcome = await member.WaitForValueAsync(
            topic,
            state => ReadPage(state.Topics, limit),
            local: true,
            deadline,
            cancellation
        );
        if (outcome.Value is { } page)
        {
            _nextCursor = page.NextCursor;
        }

        return outcome;
    }

    /// <summary>
    /// Reads the next page on the event loop. Returns null if there is nothing to read yet, and is then called again
    /// after the topic changes.
    /// </summary>
    private TopicPage? ReadPage(ITopicsView topics, int limit)
    {
        _nextCursor = topics.BindCursorToTopicId(topic, _nextCursor);
        return WaitsForTopicCreation && _nextCursor.IsAtStartWithoutTopicId
            ? null
            : topics.ReadPage(topic, _nextCursor, limit);
    }
}
