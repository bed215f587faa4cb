using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// A client that reads a topic as a named consumer, while retention limits delete the topic's old messages. The client
/// commits its offset to the cluster, and sometimes resumes from the stored offset.
/// </summary>
internal sealed class ConsumerClient(SimulationWorld world, int number, string topic)
    : TopicReaderClient(world, number, topic)
{
    private readonly string _consumerName = $"reader-{number}";
    private TopicCursor _lastCommitSentCursor;
    private TopicCursor _lastCommitAcknowledgedCursor;
    private bool _isTopicCreated;

    protected override void SendNextRequest()
    {
        if (!_isTopicCreated)
        {
            SendCommand(
                PickHost(),
                new SetTopicCommand(TopicName, PickRetention()),
                sessionRequestId: null,
                (_, outcome, result) =>
                {
                    _isTopicCreated = outcome == AttemptOutcome.Completed && !result.ExceedsBudget;
                    ScheduleNextRequest();
                }
            );
        }
        else if (Random.NextBool(0.05))
        {
            ReadTopics(
                topics =>
                {
                    var description = topics.Find(TopicName);
                    return () =>
                        CheckAndResumeFromStoredCursor(
                            new TopicCursor(
                                description?.Id ?? 0,
                                description?.NextOffsetByConsumer.GetValueOrDefault(_consumerName) ?? 0
                            )
                        );
                },
                isLocal: false
            );
        }
        else
        {
            base.SendNextRequest();
        }
    }

    protected override void HandleMessages(TopicPage page)
    {
        NextReadCursor = page.NextCursor;
        if (!Random.NextBool(0.3))
        {
            ScheduleNextRequest();
            return;
        }

        var cursor = NextReadCursor;
        _lastCommitSentCursor = GetLaterCursor(_lastCommitSentCursor, cursor);
        SendCommand(
            PickHost(),
            new SetConsumerOffsetCommand(TopicName, _consumerName, cursor.NextOffset, TopicId: cursor.TopicId),
            sessionRequestId: null,
            (_, outcome, result) =>
            {
                _lastCommitAcknowledgedCursor =
                    outcome == AttemptOutcome.Completed && result.Status == CommandStatus.Ok
                        ? GetLaterCursor(_lastCommitAcknowledgedCursor, cursor)
                        : _lastCommitAcknowledgedCursor;
                ScheduleNextRequest();
            }
        );
    }

    private TopicCursor GetLaterCursor(TopicCursor a, TopicCursor b) =>
        (GetTopicCreationPosition(a.TopicId), a.NextOffset).CompareTo(
            (GetTopicCreationPosition(b.TopicId), b.NextOffset)
        ) > 0
            ? a
            : b;

    /// <summary>
    /// Checks the cursor that the cluster stored for this consumer, and resumes reading there. The cursor must lie
    /// between the last offset that the cluster acknowledged and the last offset that this client sent. Offsets of an
    /// earlier topic with the same name do not count.
    /// </summary>
    private void CheckAndResumeFromStoredCursor(TopicCursor stored)
    {
        if (
            (
                stored.TopicId == _lastCommitAcknowledgedCursor.TopicId
                && stored.NextOffset < _lastCommitAcknowledgedCursor.NextOffset
            )
            || stored.NextOffset
                > (stored.TopicId == _lastCommitSentCursor.TopicId ? _lastCommitSentCursor.NextOffset : 0)
        )
        {
            throw new InvariantViolationException(
                nameof(ConsumerClient),
                $"{_consumerName} of {TopicName} committed {_lastCommitAcknowledgedCursor}, sent {_lastCommitSentCursor} last, but its stored cursor is {stored}"
            );
        }

        NextReadCursor = stored with { NextOffset = Math.Max(stored.NextOffset, 1) };
        ScheduleNextRequest();
    }
}
