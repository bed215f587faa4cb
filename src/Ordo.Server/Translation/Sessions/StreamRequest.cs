using System.Diagnostics;
using Ordo.Protocol.V1;
using Ordo.Server.FlowControl;
using Ordo.Server.Operations;
using Ordo.StateMachine;
using RequestKind = Ordo.Protocol.V1.RequestItem.RequestOneofCase;

namespace Ordo.Server.Features;

/// <summary>One item of a request frame, translated into a command.</summary>
/// <remarks>It keeps no reference to the frame, because an in-process client reuses its messages.</remarks>
internal sealed class StreamRequest
{
    private readonly RequestKind _kind;
    private readonly string? _violation;
    private readonly PartlyInvalidGroup? _partlyInvalidGroup;

    /// <param name="frame">A frame that <see cref="FramePlanner.Validate"/> has accepted.</param>
    public StreamRequest(ExecuteRequest frame, RequestItem item)
    {
        _kind = item.RequestCase;
        Number = item.RequestNumber;
        TraceParent = item.TraceParent;
        Session = frame.HasSessionId ? new(frame.SessionId, Number, frame.LowestPending, item.Nonce) : null;
        (Command, var violation) = _kind switch
        {
            RequestKind.Next => Translate(SequenceTranslation.Next, item.Next, item.Next.Fence),
            RequestKind.NextGroup => Translate(SequenceTranslation.NextGroup, item.NextGroup, fence: null),
            RequestKind.Publish => Translate(TopicTranslation.Publish, item.Publish, item.Publish.Fence),
            RequestKind.AcquireLock => Translate(LockTranslation.Acquire, item.AcquireLock, item.AcquireLock.Fence),
            RequestKind.ReleaseLock => Translate(LockTranslation.Release, item.ReleaseLock, item.ReleaseLock.Fence),
            _ => throw new UnreachableException($"An item of the kind {_kind} has no translation."),
        };
        violation = ValidateItem(item) ?? violation ?? Command.Validate() ?? Command.Fence?.Validate();
        var sessionViolation = Session?.Validate();
        if (violation is not null && sessionViolation is null && item.NextGroup is { } group)
        {
            _partlyInvalidGroup = PartlyInvalidGroup.TryCreate(group);
        }

        if (_partlyInvalidGroup?.Command is { } validPart)
        {
            Command = validPart;
        }
        else
        {
            _violation = violation ?? sessionViolation;
        }

        Bytes = RequestMemory.EstimateBytes(item, Command);
    }

    public ulong Number { get; }

    public Command Command { get; }

    public SessionRequestId? Session { get; }

    /// <summary>The W3C trace context that the client sent with this item, or an empty string.</summary>
    public string TraceParent { get; }

    /// <summary>Whether the command may be submitted. Otherwise, <see cref="ToRejection"/> is the reply.</summary>
    public bool IsValid => _violation is null;

    /// <summary>How much memory the request holds until its reply has been sent.</summary>
    public long Bytes { get; set; }

    /// <summary>Returns the reply to a request that is not valid.</summary>
    public ResponseItem ToRejection() =>
        _partlyInvalidGroup is null
            ? ToReply(OperationError.Invalid(_violation!))
            : new() { RequestNumber = Number, NextGroup = _partlyInvalidGroup.ToReply() };

    public ResponseItem ToReply(in CommandResult result)
    {
        if (_partlyInvalidGroup?.ToReply(result) is { } group)
        {
            return group.IsError ? ToReply(group.Error) : new() { RequestNumber = Number, NextGroup = group.Value };
        }

        if (result.Status != CommandStatus.Ok)
        {
            return ToReply(CommandErrors.FromResult(result, Command));
        }

        ResponseItem reply = _kind switch
        {
            RequestKind.Next => new() { Next = SequenceTranslation.Next.ToReply(Command, result) },
            RequestKind.NextGroup => new() { NextGroup = SequenceTranslation.NextGroup.ToReply(Command, result) },
            RequestKind.Publish => new() { Publish = TopicTranslation.Publish.ToReply(Command, result) },
            RequestKind.AcquireLock => new() { AcquireLock = LockTranslation.Acquire.ToReply(Command, result) },
            RequestKind.ReleaseLock => new() { ReleaseLock = LockTranslation.Release.ToReply(Command, result) },
            _ => throw new UnreachableException($"An item of the kind {_kind} has no translation."),
        };
        reply.RequestNumber = Number;
        return reply;
    }

    public ResponseItem ToReply(OperationError error) => new() { RequestNumber = Number, Problem = error.ToProblem() };

    /// <summary>
    /// Returns the command that takes back a result of which the client will never learn, or null if the result may
    /// stand. A request that has asked to join the queue of a lock keeps its claim.
    /// </summary>
    public Command? FindUndo(in CommandResult result) =>
        result.Status == CommandStatus.Ok && Command is AcquireLockCommand { Enqueue: false } acquire
            ? LockTranslation.FindUndo(acquire, result)
            : null;

    private static (Command Command, string? Violation) Translate<TRequest, TReply>(
        CommandTranslation<TRequest, TReply> translation,
        TRequest request,
        Fence? fence
    )
        where TReply : class, new() =>
        (translation.ToCommand(request).WithFence(fence), translation.Validate?.Invoke(request));

    /// <summary>Rejects the fields that only a unary call may have.</summary>
    private static string? ValidateItem(RequestItem item) =>
        item switch
        {
            { Next.Session: not null } or { Publish.Session: not null } or { ReleaseLock.Session: not null } =>
                SessionErrors.OwnSessionMessage,
            { AcquireLock.Wait: not null } =>
                "An item cannot wait for a lock. Set enqueue, and then call GetLockGrant.",
            _ => null,
        };
}
