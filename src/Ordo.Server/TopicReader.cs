using Ordo.Node.Hosting;
using Ordo.State;

namespace Ordo.Server;

/// <summary>
/// Reads a topic page by page, from a place on, whoever the reader is: every face has one for each of its readers.
/// </summary>
/// <remarks>What it gave is all it holds, so that a reader that pauses costs no more than a page.</remarks>
/// <param name="hasRead">Whether its face has read the topic for it before.</param>
internal sealed class TopicReader(
    IStateReader member,
    string topic,
    TopicPlace from,
    TimeSpan deadline,
    bool hasRead = false
)
{
    public string Topic => topic;

    private TopicPlace _next = from;
    private bool _hasRead = hasRead;

    /// <summary>The next messages, as soon as there are some; or why there will be none.</summary>
    public async Task<ReadOutcome<TopicPage>> NextAsync(
        CancellationToken cancellation,
        int limit = TopicTable.PageMessages
    )
    {
        var place = _next;
        // The first read covers all that was acknowledged before. From then on this member's own state is never older
        // than what it gave.
        var outcome = await member.ReadWhenAsync(
            topic,
            state => state.Topics.Read(topic, place, limit),
            local: _hasRead,
            deadline,
            cancellation
        );
        if (outcome.Value is { } page)
        {
            (_next, _hasRead) = (page.Next, true);
        }

        return outcome;
    }
}
