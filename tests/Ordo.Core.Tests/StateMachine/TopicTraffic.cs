using Ordo.Primitives;

namespace Ordo.StateMachine.Tests;

/// <summary>
/// Random commands on a few topics: small rooms, limits that are reached, checkpoints whose parts come in order or do
/// not.
/// </summary>
internal sealed class TopicTraffic(ulong seed)
{
    private readonly SeededRandom _random = new(~seed);
    private long _last = 1;

    public long ClockMs() => _random.Between(0, 1000);

    /// <summary>Tells what came of a command, so that later ones speak of offsets that there are.</summary>
    public void Saw(Command command, CommandResult result)
    {
        if (command is PublishCommand && result.Status == CommandStatus.Ok)
        {
            _last = result.Last;
        }
    }

    public Command Command() =>
        _random.Below(42) switch
        {
            >= 40 => new SetQuotasCommand(
                Quotas.Default with
                {
                    TopicBytes = _random.Chance(0.8) ? 900 : _random.Between(0, 1200),
                }
            ),
            0 => new RaiseLevelCommand(FeatureLevel.Topics),
            1 when _random.Chance(0.3) => new RemoveTopicCommand(Name()),
            < 5 => new SetTopicCommand(Name(), Limits(), _random.Chance(0.7)),
            < 9 => new MoveReaderCommand(Name(), Name(), _random.Chance(0.2) ? 0 : Offset(), _random.Chance(0.3)),
            < 12 => new SkipMessageCommand(Name(), Offset()),
            < 19 => new CheckpointPartCommand(
                Name(),
                Upload(),
                _random.Chance(0.7) ? 0 : 1 + _random.Below(2),
                Bytes(80)
            ),
            < 24 => new SealCheckpointCommand(Name(), Upload(), _random.Chance(0.8) ? 1 : 2, Offset()),
            _ => new PublishCommand(
                Name(),
                [.. Enumerable.Range(0, 1 + _random.Below(4)).Select(_ => Message())],
                _random.Chance(0.8),
                _random.Chance(0.3) ? Name() : null
            ),
        };

    private string Name() => _random.Chance(0.7) ? "a" : ((char)('a' + _random.Below(5))).ToString();

    private long Offset() => Math.Max(1, _last + 2 - _random.Below(9));

    private ulong Upload() => _random.Chance(0.9) ? 7UL : 8UL;

    private TopicLimits Limits()
    {
        var limits = new TopicLimits(
            _random.Chance(0.5) ? 0 : 1 + _random.Below(9),
            _random.Chance(0.5) ? 0 : _random.Between(1, 300),
            _random.Chance(0.5) ? 0 : _random.Between(1, 3000)
        );
        return limits with { OnlyCovered = limits.MaxBytes % 5 == 1 };
    }

    private MessageContent Message() => new(Bytes(50), _random.Chance(0.5) ? "" : "text/plain");

    private byte[] Bytes(int most) =>
        [.. Enumerable.Repeat((byte)_random.Below(3), _random.Chance(0.3) ? 1 : _random.Below(most))];
}
