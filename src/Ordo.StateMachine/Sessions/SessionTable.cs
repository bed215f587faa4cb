using System;
using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// All sessions and their kept answers (INVARIANTS 13), from the one idle for longest to the one used last.
/// </summary>
public sealed class SessionTable : IStateMachineModule
{
    /// <summary>A session idle for longer than this, in ordered time, is dropped.</summary>
    public const long IdleTimeoutMs = 24L * 60 * 60 * 1000;

    private readonly Dictionary<ulong, Session> _byId = [];
    private readonly LinkedList<Session> _byLastUse = [];
    private readonly ByteWriter _scratch = new();
    private readonly IncrementalStateHash _contentHash;
    private readonly StateLimits _limits;
    private readonly QuotaTable _quotas;

    internal SessionTable(IncrementalStateHash contentHash, StateLimits limits, QuotaTable quotas) =>
        (_contentHash, _limits, _quotas) = (contentHash, limits, quotas);

    /// <summary>How many sessions are held, those included that were idle too long and are not swept yet.</summary>
    public int Count => _byId.Count;

    public int StoredResponseCount => (int)_quotas.GetUsage(QuotaResource.Responses).RecordCount;

    /// <summary>
    /// Drops idle sessions, the longest idle first, at most <see cref="StateLimits.MaxSessionsExpiredPerCommand"/>.
    /// </summary>
    void IStateMachineModule.RemoveExpired(long timeMs)
    {
        for (
            var remaining = _limits.MaxSessionsExpiredPerCommand;
            remaining > 0 && _byLastUse.First is { } oldest && HasIdleTimeoutExpired(oldest.Value, timeMs);
            remaining--
        )
        {
            Remove(oldest.Value);
        }
    }

    CommandResult IStateMachineModule.ExecuteCommand(in EncodedCommand command, CommandContext context)
    {
        var fields = command.FieldReader;
        return SessionCommandReader.ReadSessionId(command.Kind, ref fields) is > 0 and var sessionId
            ? CloseSession(sessionId, context)
            : OpenSession(context);
    }

    /// <summary>Opens a session named by the position of its command.</summary>
    private CommandResult OpenSession(CommandContext context)
    {
        if (_quotas.CheckQuota(QuotaResource.Sessions, context.User, MemoryFootprint.PerSession) is { } quotaRejection)
        {
            return quotaRejection;
        }

        Add(
            new SessionRow(
                context.LogPosition,
                context.ClusterTimeMs,
                LowestPendingRequestNumber: 1,
                context.OwnerUserId
            )
        );
        return CommandResult.FromStatus(CommandStatus.Ok) with { SessionId = context.LogPosition };
    }

    private CommandResult CloseSession(ulong id, CommandContext context)
    {
        if (!TryFindSessionAndRemoveIfExpired(id, context, out var session))
        {
            return CommandResult.FromStatus(CommandStatus.SessionNotFound);
        }

        Remove(session);
        return CommandResult.FromStatus(CommandStatus.Ok) with { SessionId = id };
    }

    /// <summary>
    /// Gives the session of a request that is to be executed; or null, and the answer it got before or the refusal.
    /// </summary>
    internal Session? AdmitOrReplayRequest(
        in SessionRequestId request,
        ulong digest,
        CommandContext context,
        out CommandResult result
    )
    {
        if (!TryFindSessionAndRemoveIfExpired(request.SessionId, context, out var session))
        {
            result = CommandResult.FromStatus(CommandStatus.SessionNotFound);
            return null;
        }

        var rejection = CheckRequestNumber(session, request);
        TouchAndDropAcknowledgedResponses(
            session,
            context.ClusterTimeMs,
            rejection == CommandStatus.None ? request.LowestPendingRequestNumber : 0
        );
        if (rejection == CommandStatus.None && session.TryFindResponse(request.RequestNumber, out var stored))
        {
            result = stored.GetResultIfDigestMatches(digest);
            result = result with { IsReplayed = result.Status != CommandStatus.RequestNumberReused };
            return null;
        }

        // The size of the response is not known before the command runs, so it can exceed the quota by one record.
        if (
            rejection == CommandStatus.None
            && _quotas.CheckQuota(
                QuotaResource.Responses,
                context.User,
                MemoryFootprint.ForStoredResponse(recordLength: 0)
            )
                is { } quotaRejection
        )
        {
            result = quotaRejection;
            return null;
        }

        result = CommandResult.FromStatus(rejection);
        return rejection == CommandStatus.None ? session : null;
    }

    /// <summary>Keeps the answer of a request that was executed, unless the command ended the session.</summary>
    internal void StoreResult(Session session, ulong number, ulong digest, in CommandResult result)
    {
        if (session.LruNode is not null)
        {
            StoreResponse(session, StoredResponse.Create(_scratch, number, digest, result));
        }
    }

    /// <summary>
    /// Whether a request is refused whatever is ordered before it; never because its session is unknown.
    /// </summary>
    /// <remarks>What is refused stays refused, so a member that lags behind may ask too.</remarks>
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

    /// <summary>What a session keeps under one of its numbers, if it was not idle too long.</summary>
    internal bool TryFindResponse(ulong id, ulong number, CommandContext context, out StoredResponse response)
    {
        response = default;
        return _byId.TryGetValue(id, out var session)
            && session.Row.OwnerUserId == context.OwnerUserId
            && !HasIdleTimeoutExpired(session, context.ClusterTimeMs)
            && session.TryFindResponse(number, out response);
    }

    bool IStateMachineModule.TryFindStoredResult(Command command, ulong digest, long timeMs, out CommandResult result)
    {
        result = default;
        return false;
    }

    void IStateMachineModule.AddSnapshotSections(ICollection<ISnapshotSection> sections)
    {
        var rows = new SessionsSnapshotSection.SessionSnapshotEntry[_byId.Count];
        var responses = new StoredResponse[StoredResponseCount];
        int rowIndex = 0,
            responseIndex = 0;
        foreach (var session in _byLastUse)
        {
            rows[rowIndex++] = new SessionsSnapshotSection.SessionSnapshotEntry(session.Row, session.ResponseCount);
            session.CopyResponses(responses.AsSpan(responseIndex));
            responseIndex += session.ResponseCount;
        }

        sections.Add(new SessionsSnapshotSection(rows, responses));
    }

    bool? IStateMachineModule.TryLoadSnapshotRecord(
        RecordKind kind,
        ref ByteReader fields,
        ReadOnlySpan<byte> record,
        CommandContext context
    )
    {
        switch (kind)
        {
            case RecordKind.Session:
                return SessionRow.Read(ref fields) is var session
                    && !fields.HasFailed
                    && TryLoadSession(session, context);
            case RecordKind.StoredResponse:
                fields.ReadBytes(fields.RemainingBytes);
                return TryLoadResponse(record);
            default:
                return null;
        }
    }

    /// <summary>Takes a session out of an image; false when it does not come in the order of last use.</summary>
    private bool TryLoadSession(in SessionRow row, CommandContext context)
    {
        var isValid =
            _byId.Count < _limits.MaxSessions
            && row.Id <= context.LogPosition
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
    /// Takes an answer of the session loaded last out of an image; false when it is outside the window or not in order.
    /// </summary>
    private bool TryLoadResponse(ReadOnlySpan<byte> bytes)
    {
        if (
            _byLastUse.Last?.Value is not { } session
            || StoredResponseCount >= _limits.MaxStoredResponses
            || !StoredResponse.TryRead(bytes, out var response)
            || response.RequestNumber < session.Row.LowestPendingRequestNumber
            || response.RequestNumber - session.Row.LowestPendingRequestNumber >= SessionRequestId.RequestWindowSize
            || (session.ResponseCount > 0 && session.HighestStoredRequestNumber >= response.RequestNumber)
        )
        {
            return false;
        }

        StoreResponse(session, response);
        return true;
    }

    private void StoreResponse(Session session, StoredResponse response)
    {
        _contentHash.Add(session.AddResponse(response));
        _quotas.AddUsage(
            QuotaResource.Responses,
            session.Row.OwnerUserId,
            MemoryFootprint.ForStoredResponse(response.Bytes.Length)
        );
    }

    /// <summary>Ends the sessions of one user.</summary>
    internal void CloseAllOwnedBy(ulong owner) =>
        _byLastUse.Where(session => session.Row.OwnerUserId == owner).ToList().ForEach(Remove);

    /// <summary>Ends all sessions.</summary>
    internal void Clear()
    {
        while (_byLastUse.First is { } oldest)
        {
            Remove(oldest.Value);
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

    /// <summary>Finds a session of the command's user. A session that has been idle too long ends now.</summary>
    private bool TryFindSessionAndRemoveIfExpired(
        ulong id,
        CommandContext context,
        [NotNullWhen(true)] out Session? session
    )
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

    /// <summary>Notes that the session is in use, and drops the answers nobody waits for any more.</summary>
    private void TouchAndDropAcknowledgedResponses(Session session, long timeMs, ulong lowestPendingNumber)
    {
        var row = session.Row with
        {
            LastUsedAtMs = timeMs,
            LowestPendingRequestNumber = Math.Max(session.Row.LowestPendingRequestNumber, lowestPendingNumber),
        };
        _contentHash.ReplaceRecordAndUpdateHash(ref session.Row, row);
        var (dropped, hashSum) = session.RemoveResponsesBelow(row.LowestPendingRequestNumber);
        _contentHash.Remove(hashSum);
        _quotas.SubtractUsage(QuotaResource.Responses, row.OwnerUserId, dropped);
        if (session.LruNode is { Next: not null } node)
        {
            _byLastUse.Remove(node);
            _byLastUse.AddLast(node);
        }
    }

    private void Add(in SessionRow row)
    {
        var session = new Session(row);
        _byId.Add(row.Id, session);
        session.LruNode = _byLastUse.AddLast(session);
        _contentHash.Add(row);
        _quotas.AddUsage(QuotaResource.Sessions, row.OwnerUserId, MemoryFootprint.PerSession);
    }

    private void Remove(Session session)
    {
        _contentHash.Remove(session.Row);
        _contentHash.Remove(session.ResponsesHashSum);
        _quotas.SubtractUsage(QuotaResource.Responses, session.Row.OwnerUserId, session.ResponseQuotaUsage);
        _quotas.SubtractUsage(QuotaResource.Sessions, session.Row.OwnerUserId, MemoryFootprint.PerSession);
        _byId.Remove(session.Row.Id);
        _byLastUse.Remove(session.LruNode!);
        session.LruNode = null;
    }
}
