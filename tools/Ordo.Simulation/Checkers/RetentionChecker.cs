using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// INVARIANTS 20: a message stays until a limit lets it go and, if there are checkpoints, the older of the last two
/// covers it.
/// </summary>
/// <remarks>So whoever loads a checkpoint finds all messages behind it.</remarks>
internal sealed class RetentionChecker
{
    private readonly HashSet<ulong> _topicIdsWithRetention = [];
    private readonly Dictionary<ulong, (long Older, long Newer)> _checkpointOffsetsByTopic = [];

    /// <summary>A command on a topic took effect, which then stands like this.</summary>
    public void OnCommandApplied(CommandExecution execution, TopicDescription topic)
    {
        if (
            execution.Envelope.Command is SealCheckpointCommand seal
            && execution.Result is { Status: CommandStatus.Ok, IsReplayed: false }
        )
        {
            var newer = _checkpointOffsetsByTopic.GetValueOrDefault(topic.Id).Newer;
            _checkpointOffsetsByTopic[topic.Id] = (newer == 0 ? seal.LastCoveredOffset : newer, seal.LastCoveredOffset);
        }

        if (topic.Retention != default)
        {
            _topicIdsWithRetention.Add(topic.Id);
        }

        var maxTrimmableOffset =
            _checkpointOffsetsByTopic.TryGetValue(topic.Id, out var checkpoints) ? checkpoints.Older
            : _topicIdsWithRetention.Contains(topic.Id) ? topic.LastOffset
            : 0;
        if (topic.FirstRetainedOffset - 1 > maxTrimmableOffset)
        {
            throw new InvariantViolationException(
                nameof(RetentionChecker),
                $"{topic.Name} has let go messages up to {topic.FirstRetainedOffset - 1} at position {execution.Position}, only those up to {maxTrimmableOffset} may go"
            );
        }
    }

    /// <summary>
    /// A reader was told that the history is gone: so it must be by now, and all behind the checkpoint is there.
    /// </summary>
    public static void CheckOffsetOutOfRange(TopicCursor from, TopicPage page, TopicDescription? topic)
    {
        var isOutOfRange =
            topic is null
            || topic.Id != page.TopicId
            || (from.TopicId != 0 && from.TopicId != page.TopicId)
            || from.NextOffset < topic.FirstRetainedOffset;
        if (!isOutOfRange || (page.CheckpointOffset > 0 && page.NextCursor.NextOffset != page.CheckpointOffset + 1))
        {
            throw new InvariantViolationException(
                nameof(RetentionChecker),
                $"a reader at {from} was told that the history is gone, and sent to {page.NextCursor} behind checkpoint {page.CheckpointOffset}; the topic is {topic}"
            );
        }
    }
}
