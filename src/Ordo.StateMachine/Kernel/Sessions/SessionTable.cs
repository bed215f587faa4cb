using System;
using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>The kinds of records in the snapshot section of the <see cref="SessionTable"/>.</summary>
internal enum SessionRecordKind : byte
{
    Session = 1,
    StoredResponse = 2,
}

/// <summary>
/// The client sessions and their stored responses, which let a client retry a request without repeating its effect.
/// </summary>
internal sealed partial class SessionTable(
    RecordTracker tracker,
    StateLimits limits,
    QuotaTable quotas,
    ResultCodec resultCodec
) : StateModule, ISessionsView
{
    /// <summary>A session expires when it has been idle for longer than this, in cluster time.</summary>
    public const long IdleTimeoutMs = 24L * 60 * 60 * 1000;

    private readonly Dictionary<ulong, Session> _byId = [];
    private readonly LinkedList<Session> _byLastUse = [];
    private readonly Dictionary<ulong, UserSessions> _byOwnerId = [];
    private readonly ByteWriter _scratch = new();

    public override string SectionName => "sessions";

    public int Count => _byId.Count;

    public int StoredResponseCount => (int)quotas.GetUsage(QuotaResource.Responses).RecordCount;

    /// <summary>Removes a limited number of expired sessions, the least recently used first.</summary>
    public override void RemoveExpired(CommandContext context)
    {
        for (
            var remaining = limits.MaxSessionsExpiredPerCommand;
            remaining > 0
                && _byLastUse.First is { } oldest
                && HasIdleTimeoutExpired(oldest.Value, context.ClusterTimeMs);
            remaining--
        )
        {
            Remove(oldest.Value);
        }
    }

    public override void Register(ModuleRegistry registry)
    {
        registry.AddCommand(CreateSessionCommand.Definition, OpenSession);
        registry.AddCommand(DeleteSessionCommand.Definition, CloseSession);
        registry.AddCommand(AcknowledgeResponsesCommand.Definition, AcknowledgeResponses);
        registry.AddResults(OpenedSession.Definition);
    }

    /// <summary>
    /// Ends all sessions when a backup is restored. The backup lacks the responses that were stored after it was taken,
    /// so a surviving session could execute a retried request twice.
    /// </summary>
    public override void OnRestore(CommandContext context, long backupTimeMs)
    {
        while (_byLastUse.First is { } oldest)
        {
            Remove(oldest.Value);
        }
    }

    /// <summary>Opens a session. The log position of the current command becomes the session ID.</summary>
    private CommandResult OpenSession(CreateSessionCommand command, CommandContext context)
    {
        FreeSpaceForSession(context);
        Add(
            new SessionRow(
                context.LogPosition,
                context.ClusterTimeMs,
                LowestPendingRequestNumber: 1,
                context.OwnerUserId
            )
        );
        return CommandResult.Ok(new OpenedSession(context.LogPosition));
    }

    private CommandResult CloseSession(DeleteSessionCommand command, CommandContext context)
    {
        if (!TryFindLiveSession(command.SessionId, context, out var session))
        {
            return CommandResult.FromStatus(CommandStatus.SessionNotFound);
        }

        Remove(session);
        return CommandResult.Ok();
    }

    private CommandResult AcknowledgeResponses(AcknowledgeResponsesCommand command, CommandContext context)
    {
        if (!TryFindLiveSession(command.SessionId, context, out var session))
        {
            return CommandResult.FromStatus(CommandStatus.SessionNotFound);
        }

        Acknowledge(session, command.LowestPendingRequestNumber, session.Row.LastUsedAtMs);
        return CommandResult.Ok();
    }

    /// <summary>
    /// Returns the session if the request should be executed. Returns null if the request was already executed or is
    /// rejected. In that case, <paramref name="result"/> holds the stored result or the rejection.
    /// </summary>
    internal Session? BeginOrReplayRequest(
        in SessionRequestId request,
        ulong digest,
        CommandContext context,
        out CommandResult result
    )
    {
        if (!TryFindLiveSession(request.SessionId, context, out var session))
        {
            result = CommandResult.FromStatus(CommandStatus.SessionNotFound);
            return null;
        }

        var rejection = CheckRequestNumber(session, request);
        var lowestPendingNumber = rejection == CommandStatus.None ? request.LowestPendingRequestNumber : 0;
        Acknowledge(session, lowestPendingNumber, context.ClusterTimeMs);
        MarkUsed(session);
        if (rejection == CommandStatus.None && session.TryFindResponse(request.RequestNumber, out var stored))
        {
            result = stored.ReadResultIfDigestMatches(digest, resultCodec);
            if (result is { Status: not CommandStatus.RequestNumberReused, Replay: ReplaySource.None })
            {
                result = result with { Replay = ReplaySource.Session };
            }

            return null;
        }

        if (rejection == CommandStatus.None && Throttle(session, request.RequestNumber, context) is { } quotaRejection)
        {
            result = quotaRejection;
            return null;
        }

        result = CommandResult.FromStatus(rejection);
        return rejection == CommandStatus.None ? session : null;
    }

    /// <summary>
    /// Stores the result of a request for its retries. Nothing is stored if no retry could get the result. That happens
    /// if the command itself has ended the session, or has acknowledged its own request number.
    /// </summary>
    internal void StoreResult(Session session, ulong number, ulong digest, in CommandResult result)
    {
        if (session.LruNode is not null && number >= session.Row.LowestPendingRequestNumber)
        {
            session.AddResponse(StoredResponse.Create(_scratch, resultCodec, number, digest, result));
        }
    }

    public CommandStatus PrecheckRequest(in SessionRequestId request)
    {
        if (request.IsOutsideWindow)
        {
            return CommandStatus.SessionWindowExceeded;
        }

        return _byId.TryGetValue(request.SessionId, out var session)
            ? CheckRequestNumber(session, request)
            : CommandStatus.None;
    }

    /// <summary>
    /// Finds the stored response to a request. The session must belong to the requesting user, and must not have
    /// expired.
    /// </summary>
    internal bool TryFindResponse(ulong id, ulong number, CommandContext context, out StoredResponse response)
    {
        response = default;
        return _byId.TryGetValue(id, out var session)
            && session.Row.OwnerUserId == context.OwnerUserId
            && !HasIdleTimeoutExpired(session, context.ClusterTimeMs)
            && session.TryFindResponse(number, out response);
    }

    public override void CaptureSnapshot(ICollection<ISnapshotPart> parts)
    {
        var rows = new SessionsSnapshotPart.SessionSnapshotEntry[_byId.Count];
        var responses = new StoredResponse[StoredResponseCount];
        int rowIndex = 0,
            responseIndex = 0;
        foreach (var session in _byLastUse)
        {
            rows[rowIndex++] = new SessionsSnapshotPart.SessionSnapshotEntry(session.Row, session.ResponseCount);
            session.CopyResponses(responses.AsSpan(responseIndex));
            responseIndex += session.ResponseCount;
        }

        parts.Add(new SessionsSnapshotPart(rows, responses));
    }

    /// <summary>
    /// Accepts any order of record kinds, because each session is followed by its responses. The methods that load
    /// these records check the order instead.
    /// </summary>
    public override bool CanRecordFollow(byte previousKind, byte kind) => true;

    public override bool TryLoadRecord(byte kind, ref ByteReader fields, CommandContext context)
    {
        switch ((SessionRecordKind)kind)
        {
            case SessionRecordKind.Session:
                return SessionRow.Read(ref fields) is var session
                    && !fields.HasFailed
                    && TryLoadSession(session, context);
            case SessionRecordKind.StoredResponse:
                fields.ReadBytes(fields.RemainingBytes);
                return TryLoadResponse(fields.Input);
            default:
                return false;
        }
    }

    /// <summary>
    /// Loads a session from a snapshot. Returns false if the session is invalid or out of order. Snapshots list the
    /// least recently used session first.
    /// </summary>
    private bool TryLoadSession(in SessionRow row, CommandContext context)
    {
        var isValid =
            row.Id <= context.LogPosition
            && row.LastUsedAtMs <= context.ClusterTimeMs
            && (_byLastUse.Last is not { } newest || newest.Value.Row.LastUsedAtMs <= row.LastUsedAtMs)
            && !_byId.ContainsKey(row.Id);
        if (isValid)
        {
            Add(row);
        }

        return isValid;
    }

    /// <summary>
    /// Loads a response from a snapshot, and adds it to the most recently loaded session. Returns false if the response
    /// is invalid. Request numbers must ascend, and must respect <see cref="SessionRequestId.RequestWindowSize"/>.
    /// </summary>
    private bool TryLoadResponse(ReadOnlySpan<byte> bytes)
    {
        if (
            _byLastUse.Last?.Value is not { } session
            || !StoredResponse.TryRead(bytes, resultCodec, out var response)
            || response.RequestNumber < session.Row.LowestPendingRequestNumber
            || response.RequestNumber - session.Row.LowestPendingRequestNumber >= SessionRequestId.RequestWindowSize
            || (session.ResponseCount > 0 && session.HighestStoredRequestNumber >= response.RequestNumber)
        )
        {
            return false;
        }

        session.AddResponse(response);
        return true;
    }

    /// <summary>Ends the sessions of one user.</summary>
    internal void CloseAllOwnedBy(ulong owner)
    {
        var sessions = _byOwnerId.GetValueOrDefault(owner);
        while (sessions?.LeastRecentlyUsed is { } session)
        {
            Remove(session);
        }
    }

    private static bool HasIdleTimeoutExpired(Session session, long timeMs) =>
        timeMs - session.Row.LastUsedAtMs > IdleTimeoutMs;

    private static CommandStatus CheckRequestNumber(Session session, in SessionRequestId request)
    {
        if (request.RequestNumber < session.Row.LowestPendingRequestNumber)
        {
            return CommandStatus.ResponseDiscarded;
        }

        return request.IsOutsideWindow ? CommandStatus.SessionWindowExceeded : CommandStatus.None;
    }

    /// <summary>
    /// Finds a session that belongs to the sender of the command. If the session has expired, removes it and returns
    /// false.
    /// </summary>
    private bool TryFindLiveSession(ulong id, CommandContext context, [NotNullWhen(true)] out Session? session)
    {
        if (!_byId.TryGetValue(id, out session) || session.Row.OwnerUserId != context.OwnerUserId)
        {
            return false;
        }

        if (!HasIdleTimeoutExpired(session, context.ClusterTimeMs))
        {
            return true;
        }

        Remove(session);
        session = null;
        return false;
    }

    /// <summary>Updates the session's record, and discards the responses that the client has acknowledged.</summary>
    private void Acknowledge(Session session, ulong lowestPendingNumber, long lastUsedAtMs)
    {
        var row = session.Row with
        {
            LastUsedAtMs = lastUsedAtMs,
            LowestPendingRequestNumber = Math.Max(session.Row.LowestPendingRequestNumber, lowestPendingNumber),
        };

        // Skip the update if nothing has changed. This is common in a batch, whose requests have the same cluster time
        // and usually the same lowest pending number.
        if (row != session.Row)
        {
            session.Update(row);
            session.RemoveResponsesBelow(row.LowestPendingRequestNumber);
        }
    }

    private void MarkUsed(Session session)
    {
        if (session.LruNode is { Next: not null } node)
        {
            _byLastUse.Remove(node);
            _byLastUse.AddLast(node);
        }

        session.Owner.MarkUsed(session);
    }

    private void Add(in SessionRow row)
    {
        if (!_byOwnerId.TryGetValue(row.OwnerUserId, out var owner))
        {
            owner = new UserSessions();
            _byOwnerId.Add(row.OwnerUserId, owner);
        }

        var session = new Session(tracker, row, owner);
        owner.MarkUsed(session);
        _byId.Add(row.Id, session);
        session.LruNode = _byLastUse.AddLast(session);
    }

    private void Remove(Session session)
    {
        session.Delete();
        _byId.Remove(session.Row.Id);
        _byLastUse.Remove(session.LruNode!);
        session.LruNode = null;
        session.Owner.Remove(session);
        if (session.Owner.Count == 0)
        {
            _byOwnerId.Remove(session.Row.OwnerUserId);
        }
    }
}
