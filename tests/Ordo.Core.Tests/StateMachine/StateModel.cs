using Ordo.Primitives;

namespace Ordo.StateMachine.Tests;

/// <summary>
/// The state as one would explain it: plain dictionaries, everything looked at afresh with each command, nothing
/// incremental, nothing lazy. The real one must answer just the same.
/// </summary>
internal sealed class StateModel(StateLimits limits)
{
    private readonly Dictionary<MemberId, (ulong Incarnation, ulong Number)> _lastAppliedByMember = [];
    private readonly Dictionary<ulong, ModelSession> _sessions = [];
    private int _featureLevel = 1;

    public Dictionary<string, ModelSequence> Sequences { get; } = [];

    /// <summary>The removed names and the ids that would have come next, in the order of removal.</summary>
    public List<(string Name, long NextId)> RemovedSequences { get; } = [];

    public TopicModel Topics { get; } = new(limits);

    public ulong Position { get; private set; }

    public long ClusterTimeMs { get; private set; }

    public (ApplyOutcome Outcome, CommandResult Result) Apply(CommandEnvelope envelope)
    {
        var outcome = ClassifyOrigin(envelope.Origin);
        if (outcome != ApplyOutcome.Applied)
        {
            return (outcome, default);
        }

        _lastAppliedByMember[envelope.Origin.Member] = (envelope.Origin.Incarnation, envelope.Origin.CommandNumber);
        Position++;
        ClusterTimeMs = Math.Max(ClusterTimeMs, envelope.ClusterTimeMs);
        RemoveExpired();
        if (envelope.Command.RequiredFeatureLevel > _featureLevel)
        {
            return (outcome, CommandResult.FromStatus(CommandStatus.FeatureLevelTooLow));
        }

        return (
            outcome,
            envelope.SessionRequestId is { } request ? ExecuteInSession(request, envelope) : Execute(envelope)
        );
    }

    public IdempotencyKeyInfo? FindIdempotencyKey(string name, string key) =>
        Sequences.TryGetValue(name, out var sequence) && sequence.IdempotencyKeys.TryGetValue(key, out var stored)
            ? new IdempotencyKeyInfo(
                stored.Response.FirstIdOrOffset,
                stored.Response.LastIdOrOffset,
                sequence.Step,
                stored.Response.IdempotencyKeyExpiresAtMs
            )
            : null;

    public CommandResult? FindStoredResult(ulong session, ulong number) =>
        _sessions.TryGetValue(session, out var modelSession)
        && modelSession.Responses.TryGetValue(number, out var response)
            ? response.Result
            : null;

    private ApplyOutcome ClassifyOrigin(Origin origin)
    {
        var (incarnation, number) = _lastAppliedByMember.GetValueOrDefault(origin.Member);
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

    private void RemoveExpired()
    {
        foreach (var sequence in Sequences.Values)
        {
            foreach (
                var (key, _) in sequence
                    .IdempotencyKeys.Where(stored => stored.Value.Response.IdempotencyKeyExpiresAtMs <= ClusterTimeMs)
                    .ToList()
            )
            {
                sequence.IdempotencyKeys.Remove(key);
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

        Topics.RemoveExpired(ClusterTimeMs);
    }

    private bool IsIdempotencyKeyTableFull =>
        Sequences.Values.Sum(sequence => sequence.IdempotencyKeys.Count) + Topics.IdempotencyKeyCount
        >= limits.MaxIdempotencyKeys;

    private CommandResult ExecuteInSession(SessionRequestId request, CommandEnvelope envelope)
    {
        if (!_sessions.TryGetValue(request.SessionId, out var session))
        {
            return CommandResult.FromStatus(CommandStatus.SessionNotFound);
        }

        session.LastUsedAtMs = ClusterTimeMs;
        if (request.RequestNumber < session.LowestPendingRequestNumber)
        {
            return CommandResult.FromStatus(CommandStatus.ResponseDiscarded);
        }

        if (request.RequestNumber - request.LowestPendingRequestNumber >= 1024)
        {
            return CommandResult.FromStatus(CommandStatus.SessionWindowExceeded);
        }

        session.LowestPendingRequestNumber = Math.Max(
            session.LowestPendingRequestNumber,
            request.LowestPendingRequestNumber
        );
        foreach (
            var number in session.Responses.Keys.Where(number => number < session.LowestPendingRequestNumber).ToList()
        )
        {
            session.Responses.Remove(number);
        }

        if (session.Responses.TryGetValue(request.RequestNumber, out var response))
        {
            return response.Request.IsSameAs(envelope.Command)
                ? response.Result with
                {
                    IsReplayed = true,
                }
                : CommandResult.FromStatus(CommandStatus.RequestNumberReused);
        }

        if (_sessions.Values.Sum(other => other.Responses.Count) >= limits.MaxStoredResponses)
        {
            return CommandResult.FromStatus(CommandStatus.ResponseQuotaExceeded);
        }

        var result = Execute(envelope);
        if (
            result.Status
            is not (
                CommandStatus.KeyQuotaExceeded
                or CommandStatus.SequenceQuotaExceeded
                or CommandStatus.SessionQuotaExceeded
                or CommandStatus.TopicQuotaExceeded
                or CommandStatus.ConsumerQuotaExceeded
                or CommandStatus.MessageQuotaExceeded
            )
        )
        {
            session.Responses[request.RequestNumber] = (envelope.Command, result);
        }

        return result;
    }

    private CommandResult Execute(CommandEnvelope envelope) =>
        envelope.Command switch
        {
            NextIdsCommand next => NextIds(next),
            CreateSequenceCommand create => CreateSequence(create),
            RemoveSequenceCommand remove => RemoveSequence(remove),
            SetKeyRetentionCommand set => SetIdempotencyKeyRetention(set),
            OpenSessionCommand => OpenSession(),
            CloseSessionCommand close => CloseSession(close),
            RaiseFeatureLevelCommand raise => RaiseFeatureLevel(raise),
            var command => Topics.Execute(
                command,
                envelope.WallClockMs,
                new CommandContext(Position, ClusterTimeMs),
                IsIdempotencyKeyTableFull
            ),
        };

    private CommandResult RaiseFeatureLevel(RaiseFeatureLevelCommand raise)
    {
        _featureLevel = raise.TargetLevel;
        return CommandResult.FromStatus(CommandStatus.Ok);
    }

    private CommandResult NextIds(NextIdsCommand next)
    {
        Sequences.TryGetValue(next.Name, out var sequence);
        if (
            next.IdempotencyKey is not null
            && sequence is not null
            && sequence.IdempotencyKeys.TryGetValue(next.IdempotencyKey, out var stored)
        )
        {
            return stored.Request == next
                ? stored.Response with
                {
                    IsReplayedByIdempotencyKey = true,
                }
                : new CommandResult
                {
                    Status = CommandStatus.IdempotencyKeyReused,
                    IdempotencyKeyExpiresAtMs = stored.Response.IdempotencyKeyExpiresAtMs,
                };
        }

        if (sequence is null && !next.CreateIfMissing)
        {
            return CommandResult.FromStatus(CommandStatus.NotFound);
        }

        if (
            sequence is null
            && RemovedSequences.Find(removed => removed.Name == next.Name) is { Name: not null } removed
        )
        {
            return new CommandResult { Status = CommandStatus.SequenceRemoved, FirstIdOrOffset = removed.NextId };
        }

        if (next.IdempotencyKey is not null && IsIdempotencyKeyTableFull)
        {
            return CommandResult.FromStatus(CommandStatus.KeyQuotaExceeded);
        }

        if (sequence is null && Sequences.Count >= limits.MaxSequences)
        {
            return CommandResult.FromStatus(CommandStatus.SequenceQuotaExceeded);
        }

        sequence ??= Sequences[next.Name] = new ModelSequence
        {
            Start = 1,
            Step = 1,
            LastId = 0,
            IdempotencyKeyRetentionMs = 7 * StateMachineDriver.DayMs,
        };
        EvictRemovedSequences();
        return sequence.AllocateIds(next, ClusterTimeMs);
    }

    private CommandResult RemoveSequence(RemoveSequenceCommand remove)
    {
        if (!Sequences.Remove(remove.Name, out var sequence))
        {
            return CommandResult.FromStatus(CommandStatus.NotFound);
        }

        RemovedSequences.Add((remove.Name, (long)Int128.Min(sequence.LastId + sequence.Step, long.MaxValue)));
        return CommandResult.FromStatus(CommandStatus.Ok);
    }

    private void EvictRemovedSequences() =>
        RemovedSequences.RemoveRange(0, Math.Max(0, Sequences.Count + RemovedSequences.Count - limits.MaxSequences));

    private CommandResult SetIdempotencyKeyRetention(SetKeyRetentionCommand set)
    {
        if (!Sequences.TryGetValue(set.Name, out var sequence))
        {
            return CommandResult.FromStatus(CommandStatus.NotFound);
        }

        sequence.IdempotencyKeyRetentionMs = set.IdempotencyKeyRetentionMs;
        return sequence.ToSettingsResult(CommandStatus.Ok);
    }

    private CommandResult CreateSequence(CreateSequenceCommand create)
    {
        var existed = Sequences.TryGetValue(create.Name, out var sequence);
        if (!existed && Sequences.Count >= limits.MaxSequences)
        {
            return CommandResult.FromStatus(CommandStatus.SequenceQuotaExceeded);
        }

        sequence ??= Sequences[create.Name] = new ModelSequence
        {
            Start = create.Start,
            Step = create.Step,
            LastId = create.Start - create.Step,
            IdempotencyKeyRetentionMs = create.IdempotencyKeyRetentionMs ?? 7 * StateMachineDriver.DayMs,
        };
        var isSameConfiguration =
            (sequence.Start, sequence.Step, sequence.IdempotencyKeyRetentionMs)
            == (create.Start, create.Step, create.IdempotencyKeyRetentionMs ?? sequence.IdempotencyKeyRetentionMs);
        var removedEntry = RemovedSequences.Find(removed => removed.Name == create.Name);
        RemovedSequences.Remove(removedEntry);
        EvictRemovedSequences();
        return sequence.ToSettingsResult(
            isSameConfiguration ? CommandStatus.Ok : CommandStatus.ConfigurationMismatch
        ) with
        {
            AlreadyExisted = existed,
            FirstIdOrOffset = removedEntry.NextId,
        };
    }

    private CommandResult OpenSession()
    {
        if (_sessions.Count >= limits.MaxSessions)
        {
            return CommandResult.FromStatus(CommandStatus.SessionQuotaExceeded);
        }

        _sessions.Add(Position, new ModelSession { LastUsedAtMs = ClusterTimeMs });
        return new CommandResult { Status = CommandStatus.Ok, SessionId = Position };
    }

    private CommandResult CloseSession(CloseSessionCommand close) =>
        _sessions.Remove(close.SessionId)
            ? new CommandResult { Status = CommandStatus.Ok, SessionId = close.SessionId }
            : CommandResult.FromStatus(CommandStatus.SessionNotFound);

    internal sealed class ModelSequence
    {
        public required long Start { get; init; }

        public required long Step { get; init; }

        public required long IdempotencyKeyRetentionMs { get; set; }

        /// <summary>When the key that came last expires.</summary>
        public long LastIdempotencyKeyExpiryMs { get; set; }

        /// <summary>Wider than an id, so that the end needs no care.</summary>
        public required Int128 LastId { get; set; }

        public Dictionary<string, (NextIdsCommand Request, CommandResult Response)> IdempotencyKeys { get; } = [];

        public CommandResult ToSettingsResult(CommandStatus status) =>
            new()
            {
                Status = status,
                SequenceStart = Start,
                SequenceStep = Step,
                LastIdOrOffset = (long)LastId,
                IdempotencyKeyRetentionMs = IdempotencyKeyRetentionMs,
            };

        public CommandResult AllocateIds(NextIdsCommand next, long timeMs)
        {
            var last = LastId + ((Int128)next.Count * Step);
            if (last > long.MaxValue)
            {
                return CommandResult.FromStatus(CommandStatus.SequenceExhausted);
            }

            var response = new CommandResult
            {
                Status = CommandStatus.Ok,
                FirstIdOrOffset = (long)(LastId + Step),
                LastIdOrOffset = (long)last,
                SequenceStep = Step,
                IdempotencyKeyExpiresAtMs = next.IdempotencyKey is null
                    ? 0
                    : Math.Max(timeMs + IdempotencyKeyRetentionMs, LastIdempotencyKeyExpiryMs),
            };
            LastId = last;
            if (next.IdempotencyKey is not null)
            {
                LastIdempotencyKeyExpiryMs = response.IdempotencyKeyExpiresAtMs;
                IdempotencyKeys[next.IdempotencyKey] = (next, response);
            }

            return response;
        }
    }

    private sealed class ModelSession
    {
        public long LastUsedAtMs { get; set; }

        public ulong LowestPendingRequestNumber { get; set; } = 1;

        public Dictionary<ulong, (Command Request, CommandResult Result)> Responses { get; } = [];
    }
}
