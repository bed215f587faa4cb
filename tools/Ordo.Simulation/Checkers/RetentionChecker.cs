using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// Checks that a topic does not delete messages too early. A topic with checkpoints may delete only messages that are
/// already included in its second newest checkpoint. If there is just one checkpoint, that checkpoint sets the limit. A
/// topic without checkpoints may delete messages only if a retention limit was set at some time.
/// </summary>
/// <remarks>A replica that loads a checkpoint therefore finds all messages that follow the checkpoint.</remarks>
internal sealed class RetentionChecker
{
    private readonly HashSet<ulong> _topicIdsWithRetention = [];
    private readonly Dictionary<ulong, (long Older, long Newer)> _checkpointOffsetsByTopic = [];

    /// <summary>Checks the state of a topic after a command was applied to it.</summary>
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
                $"{topic.Name} trimmed messages up to {topic.FirstRetainedOffset - 1} at position {execution.Position}, but the limit is {maxTrimmableOffset}"
            );
        }
    }

    /// <summary>
    /// Checks an offset-out-of-range response. The reader's cursor must really be out of range. If the response names a
    /// checkpoint, the response must direct the reader to the first message after that checkpoint.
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
                $"a reader at {from} got offset-out-of-range with cursor {page.NextCursor} and checkpoint {page.CheckpointOffset}, but the topic is {topic}"
            );
        }
    }
}
