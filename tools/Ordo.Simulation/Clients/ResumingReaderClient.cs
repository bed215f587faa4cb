using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// Creates a topic with retention limits and reads it directly. The client saves its cursor by moving a consumer, and
/// sometimes resumes from there.
/// </summary>
internal sealed class ResumingReaderClient(SimulationWorld world, int number, string topic)
    : TopicReaderClient(world, number, topic)
{
    private readonly string _consumerName = $"reader-{number}";
    private bool _isTopicCreated;

    /// <summary>The ID of the last topic in which the consumer is known to exist.</summary>
    private ulong _consumerTopicId;

    protected override void SendNextRequest()
    {
        if (!_isTopicCreated)
        {
            SendCommand(
                PickHost(),
                new CreateTopicCommand(TopicName, PickRetention()),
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
            ReadState(ReadSavedCursor, isLocal: false);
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

        var start = new TopicStart.At(page.NextCursor);
        Command save =
            page.TopicId == _consumerTopicId
                ? new MoveConsumerCommand(TopicName, _consumerName, start)
                : new CreateConsumerCommand(TopicName, _consumerName, start);
        SendCommand(PickHost(), save, sessionRequestId: null, (_, _, result) =>
        {
            _consumerTopicId = result.Status == CommandStatus.Ok ? page.TopicId : _consumerTopicId;
            ScheduleNextRequest();
        });
    }

    private Action ReadSavedCursor(IStateView state)
    {
        var topicId = state.Topics.Find(TopicName)?.Id ?? 0;
        var offset = state.Consumers.Find(TopicName, _consumerName)?.NextOffset ?? 1;
        return () =>
        {
            NextReadCursor = new TopicCursor(topicId, offset);
            ScheduleNextRequest();
        };
    }
}
