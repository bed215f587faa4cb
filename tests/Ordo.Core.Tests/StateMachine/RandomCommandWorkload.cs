using Ordo.Primitives;
using Ordo.Simulation;

namespace Ordo.StateMachine.Tests;

/// <summary>
/// Generates random commands that often affect each other, because they share a few names, keys and sessions. To reach
/// every branch of the state machine, the workload also generates retries, commands from before and after a member's
/// restart, and times that jump forward and backward.
/// </summary>
internal sealed class RandomCommandWorkload(ulong seed, bool topicsOnly = false)
{
    private readonly SeededRandom _random = new(seed);
    private readonly Dictionary<MemberId, (ulong Incarnation, ulong Number)> _lastCommandIdByMember = [];
    private readonly List<ulong> _sessionIds = [1];
    private readonly List<CommandEnvelope> _commandHistory = [];
    private readonly ByteWriter _encodeBuffer = new();
    private readonly RandomTopicWorkload _topicWorkload = new(seed, hasTightBudget: topicsOnly);
    private long _clusterTimeMs = 1_700_000_000_000;

    /// <summary>Limits that are small enough for the workload to reach.</summary>
    public static StateLimits SmallStateLimits { get; } =
        new()
        {
            MaxSequences = 4,
            MaxSessions = 4,
            MaxStoredResponses = 6,
            GuaranteedSessionBytesPerUser = 0,
            MaxTopics = 3,
            MaxTopicsExpiredPerCommand = 1,
            MinSegmentBytes = 300,
            MaxSessionsExpiredPerCommand = 1,
        };

    /// <summary>
    /// Whether the workload includes commands of feature level 2, which need <see cref="CounterModule"/>.
    /// </summary>
    public bool UsesCounterModule { get; init; }

    public string NextSequenceName() => ((char)('a' + _random.Next(6))).ToString();

    public string NextIdempotencyKey() => ((char)('k' + _random.Next(8))).ToString();

    public ulong PickRecentSessionId() => _sessionIds[^(1 + _random.Next(Math.Min(_sessionIds.Count, 6)))];

    public ulong PickRandomRequestNumber() => (ulong)_random.NextInRange(1, 30);

    public CommandEnvelope NextEnvelope()
    {
        _clusterTimeMs += NextTimeStepMs();
        var retry =
            _commandHistory.Count > 0 && _random.NextBool(0.2)
                ? _commandHistory[^(1 + _random.Next(Math.Min(_commandHistory.Count, 40)))]
                : null;
        var command = retry?.Command ?? NextCommand();
        var session = retry is not null ? retry.SessionRequestId : NextSessionRequestId();
        var envelope = new CommandEnvelope(
            NextOrigin(),
            _clusterTimeMs,
            session,
            command,
            _topicWorkload.NextWallClockMs()
        );
        _commandHistory.Add(envelope);
        return envelope;
    }

    public byte[] NextEncodedCommand() => Encode(NextEnvelope());

    public byte[] Encode(CommandEnvelope envelope)
    {
        _encodeBuffer.Clear();
        CommandCodec.Encode(
            _encodeBuffer,
            envelope.Origin,
            envelope.ClusterTimeMs,
            envelope.SessionRequestId,
            envelope.Command,
            envelope.WallClockMs
        );
        return _encodeBuffer.ToArray();
    }

    /// <summary>
    /// Records the result of the last command, so that later commands can use its session or offsets.
    /// </summary>
    public void ObserveResult(CommandResult result)
    {
        if (result.Payload is OpenedSession opened)
        {
            _sessionIds.Add(opened.SessionId);
        }

        _topicWorkload.ObserveResult(_commandHistory[^1].Command, result);
    }

    private long NextTimeStepMs() =>
        _random.Next(100) switch
        {
            < 60 => _random.NextInRange(0, 20),
            < 85 => _random.NextInRange(0, 2000),
            < 90 => -_random.NextInRange(0, 5000),
            < 97 => _random.NextInRange(0, StateMachineDriver.HourMs),
            < 99 => _random.NextInRange(StateMachineDriver.HourMs, StateMachineDriver.DayMs),
            _ => (7 * StateMachineDriver.DayMs) + 1,
        };

    private Origin NextOrigin()
    {
        var member = new MemberId(1 + _random.Next(3));
        var (incarnation, number) = _lastCommandIdByMember.GetValueOrDefault(member, (1UL, 0UL));
        switch (_random.Next(40))
        {
            case 0:
                return new Origin(member, incarnation, Math.Max(1, number)); // Repeat the member's last command number.
            case 1:
                return new Origin(member, incarnation, number + 2); // Skip a command number.
            case 2:
                // Simulate a restart after which the member's first command is missing.
                return new Origin(member, incarnation + 1, 2);
            case 3 when incarnation > 1:
                // Simulate a late command from before the member's last restart.
                return new Origin(member, incarnation - 1, number + 1);
            case 4:
                incarnation += (ulong)_random.NextInRange(1, 3);
                number = 0;
                break;
            default:
                break;
        }

        _lastCommandIdByMember[member] = (incarnation, number + 1);
        return new Origin(member, incarnation, number + 1);
    }

    private SessionRequestId? NextSessionRequestId()
    {
        if (topicsOnly || _random.NextBool(0.5))
        {
            return null;
        }

        var lowestPending = PickRandomRequestNumber();
        var distance = _random.NextBool(0.05) ? (ulong)_random.NextInRange(1000, 1050) : (ulong)_random.Next(12);
        return new SessionRequestId(PickRecentSessionId(), lowestPending + distance, lowestPending);
    }

    private Command NextCommand() =>
        topicsOnly || _random.NextBool(0.2)
            ? _topicWorkload.NextCommand()
            : _random.Next(20) switch
            {
                7 when UsesCounterModule => _random.NextBool(0.1)
                    ? new RaiseFeatureLevelCommand(2)
                    : new IncrementCounterCommand(),
                0 or 1 => new CreateSessionCommand(),
                2 when _random.NextBool(0.5) => new AcknowledgeResponsesCommand(
                    PickRecentSessionId(),
                    PickRandomRequestNumber()
                ),
                2 => new DeleteSessionCommand(PickRecentSessionId()),
                3 => new DeleteSequenceCommand(NextSequenceName(), Purge: _random.Next(2) == 0),
                6 => new SetKeyRetentionCommand(NextSequenceName(), _random.NextInRange(1000, 20_000)),
                4 or 5 => new CreateSequenceCommand(
                    NextSequenceName(),
                    _random.NextBool(0.3) ? long.MaxValue - _random.Next(20) : _random.Next(2),
                    _random.NextBool(0.3) ? SequenceRules.MaxStep : 1 + _random.Next(2),
                    _random.NextBool(0.5) ? _random.NextInRange(1000, 20_000) : null
                ),
                _ => new NextIdsCommand(
                    NextSequenceName(),
                    1 + _random.Next(3),
                    _random.NextBool(0.8),
                    _random.NextBool(0.7) ? NextIdempotencyKey() : null
                ),
            };
}
