using Ordo.Primitives;

namespace Ordo.StateMachine.Tests;

/// <summary>
/// The state as one would explain it: plain dictionaries, everything looked at afresh with each command, nothing
/// incremental, nothing lazy. The real one must answer just the same.
/// </summary>
internal sealed class Model(StateLimits limits)
{
    private readonly Dictionary<MemberId, (ulong Boot, ulong Number)> _origins = [];
    private readonly Dictionary<ulong, ModelSession> _sessions = [];
    private int _level = 1;

    public Dictionary<string, ModelSequence> Sequences { get; } = [];

    /// <summary>The removed names and the ids that would have come next, in the order of removal.</summary>
    public List<(string Name, long NextId)> Removed { get; } = [];

    public TopicModel Topics { get; } = new(limits);

    public ulong Position { get; private set; }

    public long TimeMs { get; private set; }

    public (ApplyOutcome Outcome, CommandResult Result) Apply(CommandEnvelope envelope)
    {
        var outcome = Judge(envelope.Origin);
        if (outcome != ApplyOutcome.Applied)
        {
            return (outcome, default);
        }

        _origins[envelope.Origin.Member] = (envelope.Origin.Boot, envelope.Origin.Number);
        Position++;
        TimeMs = Math.Max(TimeMs, envelope.TimeMs);
        Forget();
        if (envelope.Command.Level > _level)
        {
            return (outcome, CommandResult.Of(CommandStatus.LevelTooLow));
        }

        return (outcome, envelope.Session is { } request ? InSession(request, envelope) : Execute(envelope));
    }

    public KeyInfo? Key(string name, string key) =>
        Sequences.TryGetValue(name, out var sequence) && sequence.Keys.TryGetValue(key, out var known)
            ? new KeyInfo(known.Answer.First, known.Answer.Last, sequence.Step, known.Answer.KeyExpiresMs)
            : null;

    public CommandResult? Answer(ulong session, ulong number) =>
        _sessions.TryGetValue(session, out var found) && found.Answers.TryGetValue(number, out var answer)
            ? answer.Result
            : null;

    private ApplyOutcome Judge(Origin origin)
    {
        var (boot, number) = _origins.GetValueOrDefault(origin.Member);
        return origin switch
        {
            _ when origin.Boot < boot => ApplyOutcome.StaleBoot,
            _ when origin.Boot > boot => origin.Number == 1 ? ApplyOutcome.Applied : ApplyOutcome.OriginGap,
            _ when origin.Number <= number => ApplyOutcome.DuplicateOrigin,
            _ => origin.Number == number + 1 ? ApplyOutcome.Applied : ApplyOutcome.OriginGap,
        };
    }

    private void Forget()
    {
        foreach (var sequence in Sequences.Values)
        {
            foreach (var (key, _) in sequence.Keys.Where(known => known.Value.Answer.KeyExpiresMs <= TimeMs).ToList())
            {
                sequence.Keys.Remove(key);
            }
        }

        foreach (
            var (id, _) in _sessions.Where(session => TimeMs - session.Value.UsedMs > 24 * 60 * 60 * 1000).ToList()
        )
        {
            _sessions.Remove(id);
        }

        Topics.Forget(TimeMs);
    }

    private bool AreKeysFull => Sequences.Values.Sum(each => each.Keys.Count) + Topics.KeyCount >= limits.MaxKeys;

    private CommandResult InSession(SessionPlace request, CommandEnvelope envelope)
    {
        if (!_sessions.TryGetValue(request.SessionId, out var session))
        {
            return CommandResult.Of(CommandStatus.SessionUnknown);
        }

        session.UsedMs = TimeMs;
        if (request.Number < session.Lowest)
        {
            return CommandResult.Of(CommandStatus.AnswerDropped);
        }

        if (request.Number - request.LowestAwaited >= 1024)
        {
            return CommandResult.Of(CommandStatus.SessionWindow);
        }

        session.Lowest = Math.Max(session.Lowest, request.LowestAwaited);
        foreach (var number in session.Answers.Keys.Where(number => number < session.Lowest).ToList())
        {
            session.Answers.Remove(number);
        }

        if (session.Answers.TryGetValue(request.Number, out var answer))
        {
            return answer.Request.IsSameAs(envelope.Command)
                ? answer.Result with
                {
                    Repeated = true,
                }
                : CommandResult.Of(CommandStatus.NumberReused);
        }

        if (_sessions.Values.Sum(each => each.Answers.Count) >= limits.MaxAnswers)
        {
            return CommandResult.Of(CommandStatus.AnswersFull);
        }

        var result = Execute(envelope);
        if (
            result.Status
            is not (
                CommandStatus.KeysFull
                or CommandStatus.SequencesFull
                or CommandStatus.SessionsFull
                or CommandStatus.TopicsFull
                or CommandStatus.ConsumersFull
                or CommandStatus.MessagesFull
            )
        )
        {
            session.Answers[request.Number] = (envelope.Command, result);
        }

        return result;
    }

    private CommandResult Execute(CommandEnvelope envelope) =>
        envelope.Command switch
        {
            NextCommand next => Next(next),
            CreateSequenceCommand create => Create(create),
            RemoveSequenceCommand remove => Remove(remove),
            SetKeyRetentionCommand set => Set(set),
            OpenSessionCommand => Open(),
            CloseSessionCommand close => Close(close),
            RaiseLevelCommand raise => Raise(raise),
            var command => Topics.Execute(command, envelope.ClockMs, new Moment(Position, TimeMs), AreKeysFull),
        };

    private CommandResult Raise(RaiseLevelCommand raise)
    {
        _level = raise.To;
        return CommandResult.Of(CommandStatus.Ok);
    }

    private CommandResult Next(NextCommand next)
    {
        Sequences.TryGetValue(next.Name, out var sequence);
        if (next.Key is not null && sequence is not null && sequence.Keys.TryGetValue(next.Key, out var known))
        {
            return known.Request == next
                ? known.Answer with
                {
                    KeyRepeated = true,
                }
                : new CommandResult { Status = CommandStatus.KeyReused, KeyExpiresMs = known.Answer.KeyExpiresMs };
        }

        if (sequence is null && !next.CreateIfMissing)
        {
            return CommandResult.Of(CommandStatus.NotFound);
        }

        if (sequence is null && Removed.Find(removed => removed.Name == next.Name) is { Name: not null } removed)
        {
            return new CommandResult { Status = CommandStatus.Removed, First = removed.NextId };
        }

        if (next.Key is not null && AreKeysFull)
        {
            return CommandResult.Of(CommandStatus.KeysFull);
        }

        if (sequence is null && Sequences.Count >= limits.MaxSequences)
        {
            return CommandResult.Of(CommandStatus.SequencesFull);
        }

        sequence ??= Sequences[next.Name] = new ModelSequence
        {
            Start = 1,
            Step = 1,
            Last = 0,
            RetentionMs = 7 * Driver.Day,
        };
        ForgetRemoved();
        return sequence.Take(next, TimeMs);
    }

    private CommandResult Remove(RemoveSequenceCommand remove)
    {
        if (!Sequences.Remove(remove.Name, out var sequence))
        {
            return CommandResult.Of(CommandStatus.NotFound);
        }

        Removed.Add((remove.Name, (long)Int128.Min(sequence.Last + sequence.Step, long.MaxValue)));
        return CommandResult.Of(CommandStatus.Ok);
    }

    private void ForgetRemoved() =>
        Removed.RemoveRange(0, Math.Max(0, Sequences.Count + Removed.Count - limits.MaxSequences));

    private CommandResult Set(SetKeyRetentionCommand set)
    {
        if (!Sequences.TryGetValue(set.Name, out var sequence))
        {
            return CommandResult.Of(CommandStatus.NotFound);
        }

        sequence.RetentionMs = set.KeyRetentionMs;
        return sequence.Shown(CommandStatus.Ok);
    }

    private CommandResult Create(CreateSequenceCommand create)
    {
        var existed = Sequences.TryGetValue(create.Name, out var sequence);
        if (!existed && Sequences.Count >= limits.MaxSequences)
        {
            return CommandResult.Of(CommandStatus.SequencesFull);
        }

        sequence ??= Sequences[create.Name] = new ModelSequence
        {
            Start = create.Start,
            Step = create.Step,
            Last = create.Start - create.Step,
            RetentionMs = create.KeyRetentionMs ?? 7 * Driver.Day,
        };
        var same =
            (sequence.Start, sequence.Step, sequence.RetentionMs)
            == (create.Start, create.Step, create.KeyRetentionMs ?? sequence.RetentionMs);
        var before = Removed.Find(removed => removed.Name == create.Name);
        Removed.Remove(before);
        ForgetRemoved();
        return sequence.Shown(same ? CommandStatus.Ok : CommandStatus.Differs) with
        {
            Existed = existed,
            First = before.NextId,
        };
    }

    private CommandResult Open()
    {
        if (_sessions.Count >= limits.MaxSessions)
        {
            return CommandResult.Of(CommandStatus.SessionsFull);
        }

        _sessions.Add(Position, new ModelSession { UsedMs = TimeMs });
        return new CommandResult { Status = CommandStatus.Ok, SessionId = Position };
    }

    private CommandResult Close(CloseSessionCommand close) =>
        _sessions.Remove(close.Id)
            ? new CommandResult { Status = CommandStatus.Ok, SessionId = close.Id }
            : CommandResult.Of(CommandStatus.SessionUnknown);

    internal sealed class ModelSequence
    {
        public required long Start { get; init; }

        public required long Step { get; init; }

        public required long RetentionMs { get; set; }

        /// <summary>When the key that came last expires.</summary>
        public long LastExpiryMs { get; set; }

        /// <summary>Wider than an id, so that the end needs no care.</summary>
        public required Int128 Last { get; set; }

        public Dictionary<string, (NextCommand Request, CommandResult Answer)> Keys { get; } = [];

        public CommandResult Shown(CommandStatus status) =>
            new()
            {
                Status = status,
                Start = Start,
                Step = Step,
                Last = (long)Last,
                KeyRetentionMs = RetentionMs,
            };

        public CommandResult Take(NextCommand next, long timeMs)
        {
            var last = Last + ((Int128)next.Count * Step);
            if (last > long.MaxValue)
            {
                return CommandResult.Of(CommandStatus.Exhausted);
            }

            var answer = new CommandResult
            {
                Status = CommandStatus.Ok,
                First = (long)(Last + Step),
                Last = (long)last,
                Step = Step,
                KeyExpiresMs = next.Key is null ? 0 : Math.Max(timeMs + RetentionMs, LastExpiryMs),
            };
            Last = last;
            if (next.Key is not null)
            {
                LastExpiryMs = answer.KeyExpiresMs;
                Keys[next.Key] = (next, answer);
            }

            return answer;
        }
    }

    private sealed class ModelSession
    {
        public long UsedMs { get; set; }

        public ulong Lowest { get; set; } = 1;

        public Dictionary<ulong, (Command Request, CommandResult Result)> Answers { get; } = [];
    }
}
