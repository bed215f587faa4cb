using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// Follows a topic with limits; it confirms its place under a name, and now and then goes on from there.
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
                (_, outcome, _) =>
                {
                    _isTopicCreated = outcome == AttemptOutcome.Completed;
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
    /// The place that is kept is one that was confirmed, of this very topic and not of an earlier one of its name.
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
                $"{_consumerName} of {TopicName} confirmed {_lastCommitAcknowledgedCursor}, sent {_lastCommitSentCursor} last, and is to go on from {stored}"
            );
        }

        NextReadCursor = stored with { NextOffset = Math.Max(stored.NextOffset, 1) };
        ScheduleNextRequest();
    }
}
