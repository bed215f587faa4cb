using Ordo.Primitives;
using Ordo.Simulation;

namespace Ordo.StateMachine.Tests;

/// <summary>
/// A simple reference implementation of the state machine. It uses plain dictionaries and rescans them for every
/// command. The real state machine must return the same results.
/// </summary>
/// <remarks>
/// The model does not know the size of sequences and sessions. A workload that has them needs a large memory budget.
/// </remarks>
internal sealed class ReferenceStateModel(StateLimits limits)
{
    private readonly Dictionary<MemberId, (ulong Incarnation, ulong Number)> _lastAppliedCommandIdByMember = [];
    private readonly Dictionary<ulong, ModelSession> _sessions = [];
    private int _featureLevel = 1;
    private long _counter;
    private long _sessionUseCount;

    public Dictionary<string, ModelSequence> Sequences { get; } = [];

    /// <summary>The next ID of each deleted sequence, or null if it was exhausted.</summary>
    private Dictionary<string, long?> Tombstones { get; } = [];

    public ReferenceKeyMemoryModel Keys { get; } = new();

    public ReferenceTopicTableModel Topics => field ??= new(limits, Keys);

    public ulong Position { get; private set; }

    public long ClusterTimeMs { get; private set; }

    public (ApplyOutcome Outcome, CommandResult Result) Apply(CommandEnvelope envelope)
    {
        var outcome = ClassifyOrigin(envelope.Origin);
        if (outcome != ApplyOutcome.Applied)
        {
            return (outcome, default);
        }

        _lastAppliedCommandIdByMember[envelope.Origin.Member] = (
            envelope.Origin.Incarnation,
            envelope.Origin.CommandNumber
        );
        Position++;
        ClusterTimeMs = Math.Max(ClusterTimeMs, envelope.ClusterTimeMs);
        RemoveExpiredKeysSessionsAndMessages();
        if (envelope.Command.RequiredFeatureLevel > _featureLevel)
        {
            return (outcome, CommandResult.Transient(CommandStatus.FeatureLevelTooLow));
        }

        return (
            outcome,
            envelope.SessionRequestId is { } request ? ExecuteInSession(request, envelope) : Execute(envelope)
        );
    }

    public IdempotencyKeyInfo? FindIdempotencyKeyInfo(string name, string key) =>
        Sequences.TryGetValue(name, out var sequence)
        && sequence.ResponsesByIdempotencyKey.TryGetValue(key, out var stored)
            ? new IdempotencyKeyInfo(
                stored.Response.Ids.FirstId,
                stored.Response.Ids.LastId,
                sequence.IdIncrement,
                stored.Response.Ids.KeyExpiresAtMs
            )
            : null;

    public CommandResult? FindStoredSessionResult(ulong session, ulong number) =>
        _sessions.TryGetValue(session, out var modelSession)
        && modelSession.ResponsesByRequestNumber.TryGetValue(number, out var response)
            ? response.Result
            : null;

    private ApplyOutcome ClassifyOrigin(Origin origin)
    {
        var (incarnation, number) = _lastAppliedCommandIdByMember.GetValueOrDefault(origin.Member);
        return origin switch
        {
            _ when origin.Incarnation < incarnation => ApplyOutcome.StaleIncarnation,
            _ when origin.Incarnation > incarnation => origin.CommandNumber == 1
                ? ApplyOutcome.Applied
                : ApplyOutcome.OriginOutOfOrder,
            _ when origin.CommandNumber <= number => ApplyOutcome.DuplicateOrigin,
            _ => origin.CommandNumber == number + 1 ? ApplyOutcome.Applied : ApplyOutcome.OriginOutOfOrder,
        };
    }

    private void RemoveExpiredKeysSessionsAndMessages()
    {
        foreach (var sequence in Sequences.Values)
        {
            foreach (
                var (key, _) in sequence
                    .ResponsesByIdempotencyKey.Where(stored =>
                        stored.Value.Response.Ids.KeyExpiresAtMs <= ClusterTimeMs
                    )
                    .ToList()
            )
            {
                sequence.ResponsesByIdempotencyKey.Remove(key);
            }
        }

        foreach (
            var (id, _) in _sessions
                .Where(session => ClusterTimeMs - session.Value.LastUsedAtMs > 24 * 60 * 60 * 1000)
                .ToList()
        )
        {
            _sessions.Remove(id);
        }

        Keys.Sweep(ClusterTimeMs);
        Topics.RemoveExpiredKeysAndMessages(ClusterTimeMs);
    }

    private CommandResult ExecuteInSession(SessionRequestId request, CommandEnvelope envelope)
    {
        if (!_sessions.TryGetValue(request.SessionId, out var session))
        {
            return CommandResult.FromStatus(CommandStatus.SessionNotFound);
        }

        session.LastUsedAtMs = ClusterTimeMs;
        session.LastUseNumber = ++_sessionUseCount;
        if (request.RequestNumber < session.LowestPendingRequestNumber)
        {
            return CommandResult.FromStatus(CommandStatus.ResponseDiscarded);
        }

        if (request.RequestNumber - request.LowestPendingRequestNumber >= 1024)
        {
            return CommandResult.FromStatus(CommandStatus.SessionWindowExceeded);
        }

        session.Acknowledge(request.LowestPendingRequestNumber);
        if (session.ResponsesByRequestNumber.TryGetValue(request.RequestNumber, out var response))
        {
            return response.Request.HasSameEncodedBodyAs(envelope.Command)
                ? response.Result with
                {
                    Replay = response.Result.IsReplayedByIdempotencyKey
                        ? ReplaySource.IdempotencyKey
                        : ReplaySource.Session,
                }
                : CommandResult.FromStatus(CommandStatus.RequestNumberReused);
        }

        if (!TryAccept(session, request.RequestNumber))
        {
            return new ExceededQuota(QuotaResource.Responses, QuotaScope.Cluster).ToResult();
        }

        var result = Execute(envelope);
        if (result.Status != CommandStatus.QuotaExceeded && request.RequestNumber >= session.LowestPendingRequestNumber)
        {
            session.ResponsesByRequestNumber[request.RequestNumber] = (envelope.Command, result);
        }

        return result;
    }

    private bool IsResponseQuotaFull =>
        _sessions.Values.Sum(session => session.ResponsesByRequestNumber.Count) >= limits.MaxStoredResponses;

    private bool TryAccept(ModelSession session, ulong number)
    {
        if (session.ThrottledNumber >= session.LowestPendingRequestNumber && number > session.ThrottledNumber)
        {
            return false;
        }

        foreach (var (id, other) in _sessions.OrderBy(entry => entry.Value.LastUseNumber).ToList())
        {
            var isIdle = ClusterTimeMs - other.LastUsedAtMs > limits.SessionIdleAfterMs;
            if (IsResponseQuotaFull && isIdle && other.ResponsesByRequestNumber.Count > 0)
            {
                _sessions.Remove(id);
            }
        }

        if (IsResponseQuotaFull && session.ResponsesByRequestNumber.Keys.Any(stored => stored < number))
        {
            session.ThrottledNumber = number;
            return false;
        }

        if (session.ThrottledNumber == number)
        {
            session.ThrottledNumber = null;
        }

        return true;
    }

    private CommandResult Acknowledge(AcknowledgeResponsesCommand command)
    {
        if (!_sessions.TryGetValue(command.SessionId, out var session))
        {
            return CommandResult.FromStatus(CommandStatus.SessionNotFound);
        }

        session.Acknowledge(command.LowestPendingRequestNumber);
        return CommandResult.Ok();
    }

    private CommandResult Execute(CommandEnvelope envelope) =>
        envelope.Command switch
        {
            NextIdsCommand next => NextIds(next),
            CreateSequenceCommand create => CreateSequence(create),
            DeleteSequenceCommand remove => RemoveSequence(remove),
            SetKeyRetentionCommand set => SetIdempotencyKeyRetention(set),
            CreateSessionCommand => OpenSession(),
            DeleteSessionCommand close => CloseSession(close),
            AcknowledgeResponsesCommand acknowledgment => Acknowledge(acknowledgment),
            IncrementCounterCommand => CommandResult.Ok(new CounterValue(++_counter)),
            RaiseFeatureLevelCommand raise => RaiseFeatureLevel(raise),
            var command => Topics.Execute(command, envelope.WallClockMs, new CommandContext(Position, ClusterTimeMs)),
        };

    private CommandResult RaiseFeatureLevel(RaiseFeatureLevelCommand raise)
    {
        _featureLevel = Math.Max(_featureLevel, raise.TargetLevel);
        return CommandResult.FromStatus(CommandStatus.Ok);
    }

    private CommandResult NextIds(NextIdsCommand next)
    {
        Sequences.TryGetValue(next.Name, out var sequence);
        if (
            next.IdempotencyKey is not null
            && sequence is not null
            && sequence.ResponsesByIdempotencyKey.TryGetValue(next.IdempotencyKey, out var stored)
        )
        {
            return stored.Request == next
                ? stored.Response with
                {
                    Replay = ReplaySource.IdempotencyKey,
                }
                : new ReusedIdempotencyKey(stored.Response.Ids.KeyExpiresAtMs).ToResult();
        }

        if (sequence is null && !next.CreateIfMissing)
        {
            return CommandResult.FromStatus(CommandStatus.SequenceNotFound);
        }

        if (sequence is null && Tombstones.TryGetValue(next.Name, out var nextId))
        {
            return CommandResult.FromStatus(CommandStatus.SequenceDeleted, new DeletedSequence(nextId));
        }

        if (sequence is null && Sequences.Count >= limits.MaxSequences)
        {
            return new ExceededQuota(QuotaResource.Sequences, QuotaScope.Cluster).ToResult();
        }

        sequence ??= Sequences[next.Name] = new ModelSequence
        {
            StartId = 1,
            IdIncrement = 1,
            LastId = 0,
            IdempotencyKeyRetentionMs = 7 * StateMachineDriver.DayMs,
        };
        return sequence.AllocateIds(next, ClusterTimeMs, Keys);
    }

    private CommandResult RemoveSequence(DeleteSequenceCommand remove)
    {
        if (remove.Purge && Tombstones.Remove(remove.Name))
        {
            return CommandResult.Ok();
        }

        if (!Sequences.Remove(remove.Name, out var sequence))
        {
            return CommandResult.FromStatus(CommandStatus.SequenceNotFound);
        }

        Keys.RemoveScope(remove.Name);
        if (!remove.Purge)
        {
            var nextId = sequence.LastId + sequence.IdIncrement;
            Tombstones.Add(remove.Name, nextId > long.MaxValue ? null : (long)nextId);
        }

        return CommandResult.FromStatus(CommandStatus.Ok);
    }

    private CommandResult SetIdempotencyKeyRetention(SetKeyRetentionCommand set)
    {
        if (!Sequences.TryGetValue(set.Name, out var sequence))
        {
            return CommandResult.FromStatus(CommandStatus.SequenceNotFound);
        }

        sequence.IdempotencyKeyRetentionMs = set.IdempotencyKeyRetentionMs;
        return CommandResult.Ok(sequence.ToSettings(existed: true));
    }

    private CommandResult CreateSequence(CreateSequenceCommand create)
    {
        if (Tombstones.TryGetValue(create.Name, out var nextId) && (nextId is null || create.StartId < nextId))
        {
            return CommandResult.FromStatus(CommandStatus.SequenceDeleted, new DeletedSequence(nextId));
        }

        var existed = Sequences.TryGetValue(create.Name, out var sequence);
        if (!existed && Sequences.Count >= limits.MaxSequences)
        {
            return new ExceededQuota(QuotaResource.Sequences, QuotaScope.Cluster).ToResult();
        }

        sequence ??= Sequences[create.Name] = new ModelSequence
        {
            StartId = create.StartId,
            IdIncrement = create.Step,
            LastId = create.StartId - create.Step,
            IdempotencyKeyRetentionMs = create.IdempotencyKeyRetentionMs ?? 7 * StateMachineDriver.DayMs,
        };
        var retentionMs = create.IdempotencyKeyRetentionMs ?? sequence.IdempotencyKeyRetentionMs;
        var mismatch = SettingMismatch.Find(ResourceSetting.Start, sequence.StartId, create.StartId)
            ?? SettingMismatch.Find(ResourceSetting.Step, sequence.IdIncrement, create.Step)
            ?? SettingMismatch.Find(ResourceSetting.KeyRetentionMs, sequence.IdempotencyKeyRetentionMs, retentionMs);
        Tombstones.Remove(create.Name);
        return mismatch?.ToResult() ?? CommandResult.Ok(sequence.ToSettings(existed));
    }

    private CommandResult OpenSession()
    {
        if (_sessions.Count >= limits.MaxSessions)
        {
            _sessions.Remove(_sessions.MinBy(entry => entry.Value.LastUseNumber).Key);
        }

        _sessions.Add(Position, new ModelSession { LastUsedAtMs = ClusterTimeMs, LastUseNumber = ++_sessionUseCount });
        return CommandResult.Ok(new OpenedSession(Position));
    }

    private CommandResult CloseSession(DeleteSessionCommand close) =>
        _sessions.Remove(close.SessionId)
            ? CommandResult.Ok()
            : CommandResult.FromStatus(CommandStatus.SessionNotFound);

    internal sealed class ModelSequence
    {
        public required long StartId { get; init; }

        public required long IdIncrement { get; init; }

        public required long IdempotencyKeyRetentionMs { get; set; }

        /// <summary>The last issued ID. It has 128 bits so that the arithmetic cannot overflow.</summary>
        public required Int128 LastId { get; set; }

        public Dictionary<string, (NextIdsCommand Request, CommandResult Response)> ResponsesByIdempotencyKey { get; } =
        [];

        public SequenceSettings ToSettings(bool existed) =>
            new(StartId, IdIncrement, (long)LastId, IdempotencyKeyRetentionMs, existed);

        public CommandResult AllocateIds(NextIdsCommand next, long timeMs, ReferenceKeyMemoryModel keys)
        {
            var last = LastId + ((Int128)next.Count * IdIncrement);
            if (last > long.MaxValue)
            {
                return CommandResult.FromStatus(CommandStatus.SequenceExhausted);
            }

            var expiresAtMs = next.IdempotencyKey is null ? 0 : timeMs + IdempotencyKeyRetentionMs;
            var response = CommandResult.Ok(
                new IssuedIds((long)(LastId + IdIncrement), (long)last, IdIncrement, expiresAtMs)
            );
            LastId = last;
            if (next.IdempotencyKey is not null)
            {
                keys.Add(next.Name, timeMs, IdempotencyKeyRetentionMs);
                ResponsesByIdempotencyKey[next.IdempotencyKey] = (next, response);
            }

            return response;
        }
    }

    private sealed class ModelSession
    {
        public long LastUsedAtMs { get; set; }

        public ulong LowestPendingRequestNumber { get; set; } = 1;

        public Dictionary<ulong, (Command Request, CommandResult Result)> ResponsesByRequestNumber { get; } = [];

        public long LastUseNumber { get; set; }

        public ulong? ThrottledNumber { get; set; }

        public void Acknowledge(ulong lowestPending)
        {
            LowestPendingRequestNumber = Math.Max(LowestPendingRequestNumber, lowestPending);
            foreach (var number in ResponsesByRequestNumber.Keys.Where(number => number < lowestPending).ToList())
            {
                ResponsesByRequestNumber.Remove(number);
            }
        }
    }
}
