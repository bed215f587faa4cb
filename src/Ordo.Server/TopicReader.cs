using Ordo.Server.Runtime;
using Ordo.StateMachine;

namespace Ordo.Server;

/// <summary>
/// Reads a topic page by page, from a place on, whoever the reader is: every face has one for each of its readers.
/// </summary>
/// <remarks>What it gave is all it holds, so that a reader that pauses costs no more than a page.</remarks>
/// <param name="hasRead">Whether its face has read the topic for it before.</param>
internal sealed class TopicReader(
    MemberHost member,
    string topic,
    TopicCursor from,
    TimeSpan deadline,
    bool hasRead = false
)
{
    public string TopicName => topic;

    /// <summary>Whether a read from the start waits for a topic that does not exist yet.</summary>
    public bool WaitsForTopicCreation { get; init; }

    private TopicCursor _nextCursor = from;
    private bool _hasDoneFirstRead = hasRead;

    /// <summary>The next messages, as soon as there are some; or why there will be none.</summary>
    public async Task<ReadOutcome<TopicPage>> WaitForNextPageAsync(
        CancellationToken cancellation,
        int limit = TopicRules.MaxPageMessages
    )
    {
        // The first read covers all that was acknowledged before. From then on this member's own state is never older
        // than what it gave.
        var outcome = await member.WaitForValueAsync(
            topic,
            state => ReadPage(state.Topics, limit),
            local: _hasDoneFirstRead,
            deadline,
            cancellation
        );
        if (outcome.Value is { } page)
        {
            (_nextCursor, _hasDoneFirstRead) = (page.NextCursor, true);
        }

        return outcome;
    }

    /// <summary>Runs on the event loop, and again after each change of the topic while it returns null.</summary>
    private TopicPage? ReadPage(ITopicsView topics, int limit)
    {
        _nextCursor = topics.BindCursorToTopicId(topic, _nextCursor);
        return WaitsForTopicCreation && _nextCursor.IsAtStartWithoutTopicId
            ? null
            : topics.ReadPage(topic, _nextCursor, limit);
    }
}
