using System;
using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// All sessions and their kept answers (PROMISES 13), from the one idle for longest to the one used last.
/// </summary>
public sealed class SessionTable : IStateFeature
{
    /// <summary>A session idle for longer than this, in ordered time, is dropped.</summary>
    public const long IdleMs = 24L * 60 * 60 * 1000;

    private readonly Dictionary<ulong, Session> _byId = [];
    private readonly LinkedList<Session> _byUse = [];
    private readonly ByteWriter _scratch = new();
    private readonly ContentHash _content;
    private readonly StateLimits _limits;
    private readonly QuotaTable _quotas;

    internal SessionTable(ContentHash content, StateLimits limits, QuotaTable quotas) =>
        (_content, _limits, _quotas) = (content, limits, quotas);

    /// <summary>How many sessions are held, those included that were idle too long and are not swept yet.</summary>
    public int Count => _byId.Count;

    public int AnswerCount => (int)_quotas.UsageOf(Resource.Responses).Count;

    /// <summary>
    /// Drops idle sessions, the longest idle first, at most <see cref="StateLimits.SessionsSweptPerCommand"/>.
    /// </summary>
    void IStateFeature.Sweep(long timeMs)
    {
        for (
            var left = _limits.SessionsSweptPerCommand;
            left > 0 && _byUse.First is { } oldest && IsIdle(oldest.Value, timeMs);
            left--
        )
        {
            End(oldest.Value);
        }
    }

    CommandResult IStateFeature.Execute(in CommandView command, Moment now)
    {
        var fields = command.Fields;
        return SessionCommands.Read(command.Kind, ref fields) is > 0 and var closed ? Close(closed, now) : Open(now);
    }

    /// <summary>Opens a session named by the position of its command.</summary>
    private CommandResult Open(Moment now)
    {
        if (_quotas.Check(Resource.Sessions, now.User, Footprint.Session) is { } full)
        {
            return full;
        }

        Add(new SessionRow(now.Position, now.TimeMs, LowestAwaited: 1, now.Owner));
        return CommandResult.Of(CommandStatus.Ok) with { SessionId = now.Position };
    }

    private CommandResult Close(ulong id, Moment now)
    {
        if (!TryFindLive(id, now, out var session))
        {
            return CommandResult.Of(CommandStatus.SessionUnknown);
        }

        End(session);
        return CommandResult.Of(CommandStatus.Ok) with { SessionId = id };
    }

    /// <summary>
    /// Gives the session of a request that is to be executed; or null, and the answer it got before or the refusal.
    /// </summary>
    internal Session? Admit(in SessionPlace request, ulong digest, Moment now, out CommandResult answer)
    {
        if (!TryFindLive(request.SessionId, now, out var session))
        {
            answer = CommandResult.Of(CommandStatus.SessionUnknown);
            return null;
        }

        var refusal = Refusal(session, request);
        Use(session, now.TimeMs, refusal == CommandStatus.None ? request.LowestAwaited : 0);
        if (refusal == CommandStatus.None && session.TryFind(request.Number, out var kept))
        {
            answer = kept.For(digest);
            answer = answer with { Repeated = answer.Status != CommandStatus.NumberReused };
            return null;
        }

        // The size of the response is not known before the command runs, so it can exceed the quota by one record.
        if (
            refusal == CommandStatus.None
            && _quotas.Check(Resource.Responses, now.User, Footprint.Response(recordLength: 0)) is { } full
        )
        {
            answer = full;
            return null;
        }

        answer = CommandResult.Of(refusal);
        return refusal == CommandStatus.None ? session : null;
    }

    /// <summary>Keeps the answer of a request that was executed, unless the command ended the session.</summary>
    internal void Keep(Session session, ulong number, ulong digest, in CommandResult result)
    {
        if (session.Place is not null)
        {
            Store(session, Answer.Create(_scratch, number, digest, result));
        }
    }

    /// <summary>
    /// Whether a request is refused whatever is ordered before it; never because its session is unknown.
    /// </summary>
    /// <remarks>What is refused stays refused, so a member that lags behind may ask too.</remarks>
    public CommandStatus WouldRefuse(in SessionPlace request)
    {
        if (request.IsOutsideWindow)
        {
            return CommandStatus.SessionWindow;
        }

        return _byId.TryGetValue(request.SessionId, out var session) ? Refusal(session, request) : CommandStatus.None;
    }

    /// <summary>What a session keeps under one of its numbers, if it was not idle too long.</summary>
    internal bool TryFindAnswer(ulong id, ulong number, Moment now, out Answer answer)
    {
        answer = default;
        return _byId.TryGetValue(id, out var session)
            && session.Row.Owner == now.Owner
            && !IsIdle(session, now.TimeMs)
            && session.TryFind(number, out answer);
    }

    bool IStateFeature.TryFindAnswer(Command command, ulong digest, long timeMs, out CommandResult result)
    {
        result = default;
        return false;
    }

    void IStateFeature.Capture(ICollection<IImagePart> parts)
    {
        var rows = new SessionsImage.Row[_byId.Count];
        var answers = new Answer[AnswerCount];
        int row = 0,
            answer = 0;
        foreach (var session in _byUse)
        {
            rows[row++] = new SessionsImage.Row(session.Row, session.AnswerCount);
            session.CopyAnswers(answers.AsSpan(answer));
            answer += session.AnswerCount;
        }

        parts.Add(new SessionsImage(rows, answers));
    }

    bool? IStateFeature.TryLoad(RecordKind kind, ref ByteReader fields, ReadOnlySpan<byte> record, Moment now)
    {
        switch (kind)
        {
            case RecordKind.Session:
                return SessionRow.Read(ref fields) is var session && !fields.Failed && TryLoad(session, now);
            case RecordKind.Answer:
                fields.Raw(fields.Remaining);
                return TryLoadAnswer(record);
            default:
                return null;
        }
    }

    /// <summary>Takes a session out of an image; false when it does not come in the order of last use.</summary>
    private bool TryLoad(in SessionRow row, Moment now)
    {
        var fits =
            _byId.Count < _limits.MaxSessions
            && row.Id <= now.Position
            && row.LastUsedMs <= now.TimeMs
            && (_byUse.Last is not { } newest || newest.Value.Row.LastUsedMs <= row.LastUsedMs)
            && !_byId.ContainsKey(row.Id);
        if (fits)
        {
            Add(row);
        }

        return fits;
    }

    /// <summary>
    /// Takes an answer of the session loaded last out of an image; false when it is outside the window or not in order.
    /// </summary>
    private bool TryLoadAnswer(ReadOnlySpan<byte> bytes)
    {
        if (
            _byUse.Last?.Value is not { } session
            || AnswerCount >= _limits.MaxAnswers
            || !Answer.TryRead(bytes, out var answer)
            || answer.Number < session.Row.LowestAwaited
            || answer.Number - session.Row.LowestAwaited >= SessionPlace.Window
            || (session.AnswerCount > 0 && session.HighestKept >= answer.Number)
        )
        {
            return false;
        }

        Store(session, answer);
        return true;
    }

    private void Store(Session session, Answer answer)
    {
        _content.Add(session.Keep(answer));
        _quotas.Charge(Resource.Responses, session.Row.Owner, Footprint.Response(answer.Bytes.Length));
    }

    /// <summary>Ends the sessions of one user.</summary>
    internal void EndAllOf(ulong owner) => _byUse.Where(session => session.Row.Owner == owner).ToList().ForEach(End);

    /// <summary>Ends all sessions.</summary>
    internal void Clear()
    {
        while (_byUse.First is { } oldest)
        {
            End(oldest.Value);
        }
    }

    private static bool IsIdle(Session session, long timeMs) => timeMs - session.Row.LastUsedMs > IdleMs;

    private static CommandStatus Refusal(Session session, in SessionPlace request)
    {
        if (request.Number < session.Row.LowestAwaited)
        {
            return CommandStatus.AnswerDropped;
        }

        return request.IsOutsideWindow ? CommandStatus.SessionWindow : CommandStatus.None;
    }

    /// <summary>Finds a session of the command's user. A session that has been idle too long ends now.</summary>
    private bool TryFindLive(ulong id, Moment now, [NotNullWhen(true)] out Session? session)
    {
        if (!_byId.TryGetValue(id, out session) || session.Row.Owner != now.Owner)
        {
            return false;
        }

        if (!IsIdle(session, now.TimeMs))
        {
            return true;
        }

        End(session);
        session = null;
        return false;
    }

    /// <summary>Notes that the session is in use, and drops the answers nobody waits for any more.</summary>
    private void Use(Session session, long timeMs, ulong lowestAwaited)
    {
        var row = session.Row with
        {
            LastUsedMs = timeMs,
            LowestAwaited = Math.Max(session.Row.LowestAwaited, lowestAwaited),
        };
        _content.Replace(ref session.Row, row);
        var (dropped, hashes) = session.DropBelow(row.LowestAwaited);
        _content.Remove(hashes);
        _quotas.Refund(Resource.Responses, row.Owner, dropped);
        if (session.Place is { Next: not null } place)
        {
            _byUse.Remove(place);
            _byUse.AddLast(place);
        }
    }

    private void Add(in SessionRow row)
    {
        var session = new Session(row);
        _byId.Add(row.Id, session);
        session.Place = _byUse.AddLast(session);
        _content.Add(row);
        _quotas.Charge(Resource.Sessions, row.Owner, Footprint.Session);
    }

    private void End(Session session)
    {
        _content.Remove(session.Row);
        _content.Remove(session.AnswersContent);
        _quotas.Refund(Resource.Responses, session.Row.Owner, session.Responses);
        _quotas.Refund(Resource.Sessions, session.Row.Owner, Footprint.Session);
        _byId.Remove(session.Row.Id);
        _byUse.Remove(session.Place!);
        session.Place = null;
    }
}
