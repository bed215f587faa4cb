using Ordo.Primitives;

namespace Ordo.StateMachine.Tests;

/// <summary>
/// Generates random commands for a few topics, with tight retention limits, and checkpoint parts that are sometimes out
/// of order.
/// </summary>
/// <param name="hasTightBudget">Whether the memory budget is small enough for three topics to fill it.</param>
internal sealed class RandomTopicWorkload(ulong seed, bool hasTightBudget)
{
    private readonly SeededRandom _random = new(~seed);
    private long _lastPublishedOffset = 1;

    public long NextWallClockMs() => _random.NextInRange(0, 1000);

    /// <summary>Records the result of a command, so that later commands can refer to existing offsets.</summary>
    public void ObserveResult(Command command, CommandResult result)
    {
        if (command is PublishCommand && result.Status == CommandStatus.Ok)
        {
            _lastPublishedOffset = result.Offsets.LastOffset;
        }
    }

    public Command NextCommand() =>
        _random.Next(43) switch
        {
            42 => new TrimTopicCommand(NextName(), PickOffsetNearLastPublished()),
            >= 40 => new SetBudgetsCommand(NextBudget(), OnlyIfLower: _random.NextBool(0.2)),
            0 => new RaiseFeatureLevelCommand(FeatureLevel.Initial),
            1 when _random.NextBool(0.3) => new DeleteTopicCommand(NextName()),
            2 or 3 or 4 => NextRetentionUpdate(NextRetention()),
            1 => new CreateTopicCommand(NextName(), NextRetention()),
            < 9 => NextConsumerCommand(NextName(), NextName()),
            < 12 => new SkipMessageCommand(NextName(), PickOffsetNearLastPublished()),
            < 19 => new CheckpointPartCommand(
                NextName(),
                PickCheckpointUploadId(),
                _random.NextBool(0.7) ? 0 : 1 + _random.Next(2),
                NextBytes(80)
            ),
            < 24 => new SealCheckpointCommand(
                NextName(),
                PickCheckpointUploadId(),
                _random.NextBool(0.8) ? 1 : 2,
                PickOffsetNearLastPublished()
            ),
            _ => new PublishCommand(
                NextName(),
                [.. Enumerable.Range(0, 1 + _random.Next(4)).Select(_ => NextMessage())],
                _random.NextBool(0.8),
                _random.NextBool(0.3) ? NextName() : null,
                _random.NextBool(0.15) ? _lastPublishedOffset + _random.Next(2) : null
            ),
        };

    /// <remarks>Valid ack IDs depend on the state, so <see cref="ConsumerTests"/> generates those commands.</remarks>
    private ConsumerCommand NextConsumerCommand(string topic, string name)
    {
        TopicStart start = _random.NextBool(0.7)
            ? new TopicStart.At(new TopicCursor(0, PickOffsetNearLastPublished()))
            : new TopicStart.Last(_random.Next(5));
        return _random.Next(5) switch
        {
            0 => new DeleteConsumerCommand(topic, name),
            < 3 => new MoveConsumerCommand(topic, name, start),
            _ => new CreateConsumerCommand(topic, name, start),
        };
    }

    private long NextBudget()
    {
        var bytes = _random.NextBool(0.9) ? _random.NextInRange(7500, 14_000) : _random.NextInRange(0, 14_000);
        return hasTightBudget ? bytes : MemoryBudget.DefaultBytes - bytes;
    }

    private string NextName() => _random.NextBool(0.7) ? "a" : ((char)('a' + _random.Next(5))).ToString();

    private long PickOffsetNearLastPublished() => Math.Max(1, _lastPublishedOffset + 2 - _random.Next(9));

    private ulong PickCheckpointUploadId() => _random.NextBool(0.9) ? 7UL : 8UL;

    private TopicRetention NextRetention()
    {
        var retention = new TopicRetention(
            _random.NextBool(0.5) ? 0 : 1 + _random.Next(9),
            _random.NextBool(0.5) ? 0 : _random.NextInRange(1, 600),
            _random.NextBool(0.5) ? 0 : _random.NextInRange(1, 3000)
        );
        return retention with { RequireCheckpoint = _random.NextBool(0.7) };
    }

    private UpdateRetentionCommand NextRetentionUpdate(TopicRetention retention) =>
        new(
            NextName(),
            _random.NextBool(0.5) ? retention.MaxMessages : null,
            _random.NextBool(0.5) ? retention.MaxBytes : null,
            _random.NextBool(0.5) ? retention.MaxAgeMs : null,
            _random.NextBool(0.5) ? retention.RequireCheckpoint : null
        );

    private MessageContent NextMessage() => new(NextBytes(50), _random.NextBool(0.5) ? "" : "text/plain");

    private byte[] NextBytes(int maxLength) =>
        [.. Enumerable.Repeat((byte)_random.Next(3), _random.NextBool(0.3) ? 1 : _random.Next(maxLength))];
}
