using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// Reads a topic as a consumer, while retention limits delete its old messages. It also acts as an
/// operator, who moves the consumer or replays its dead letters between a fetch and its acknowledgment.
/// </summary>
internal sealed class ConsumerClient(SimulationWorld world, int number, string topic) : SimulatedClient(world, number)
{
    private readonly string _consumerName = $"consumer-{number}";
    private AckId? _lastAckId;

    protected override void SendNextRequest() =>
        new StateReadAttempt(World, PickHost(), Fetch, onFailed: ScheduleNextRequest).Start(PickRequestTimeout());

    private Action Fetch(IStateView state)
    {
        var page = state.Consumers.Fetch(topic, _consumerName);
        var commands = page switch
        {
            null => [new CreateConsumerCommand(topic, _consumerName, PickStart())],
            { Consumer.TrimmedCount: > 0 } => [new MoveConsumerCommand(topic, _consumerName, PickStart())],
            _ => Process(page, state).ToArray(),
        };
        return () =>
        {
            if (page is not null)
            {
                World.Checkers.ConsumerChecker.CheckContents(page);
            }

            SendInTurn(commands);
        };
    }

    private IEnumerable<Command> Process(ConsumerPage page, IStateView state)
    {
        if (Random.NextBool(0.2))
        {
            yield return PickInterference(state);
        }

        var fails = Random.NextBool(0.3);
        if (page.SelectDeliveries(limit: fails ? 1 : ConsumerChecker.MaxDeliveries) is not (var deliveries, { } ackId))
        {
            yield break;
        }

        _lastAckId = ackId;
        World.Checkers.ConsumerChecker.OnFetched(ackId, state.Position, page.IsReplay);
        if (fails && deliveries.Count > 0)
        {
            var attempts = new DeliveryAttempts(page.Consumer.Attempts.Count + 1, "failed");
            var deadLetter = new DeadLetterCommand(
                topic,
                _consumerName,
                ackId,
                attempts,
                ConsumerChecker.DeadLetterTopic
            );
            yield return new RecordAttemptsCommand(topic, _consumerName, ackId, attempts);
            yield return deadLetter;
            yield return deadLetter; // The repetition must not create a second dead letter.
        }
        else
        {
            yield return new AcknowledgeCommand(topic, _consumerName, ackId);
        }
    }

    private Command PickInterference(IStateView state) =>
        Random.Next(10) switch
        {
            0 => new DeleteConsumerCommand(topic, _consumerName),
            1 when _lastAckId is { } late => new AcknowledgeCommand(topic, _consumerName, late),
            < 5 => new MoveConsumerCommand(topic, _consumerName, PickStart()),
            9 when state.Topics.Find(ConsumerChecker.DeadLetterTopic) is { LastOffset: > 1 and var last } =>
                new ReplayDeadLettersCommand(topic, _consumerName, FromOffset: last - 1),
            _ => new ReplayDeadLettersCommand(topic, _consumerName),
        };

    private TopicStart.Last PickStart() => new(Random.Next(30));

    /// <summary>Ignores the outcomes, so a command whose attempt has timed out can arrive after later ones.</summary>
    private void SendInTurn(Command[] commands)
    {
        if (commands is [var first, .. var rest])
        {
            SendCommand(PickHost(), first, sessionRequestId: null, (_, _, _) => SendInTurn(rest));
        }
        else
        {
            ScheduleNextRequest();
        }
    }
}
