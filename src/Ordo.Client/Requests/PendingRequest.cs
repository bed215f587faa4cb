using System.Diagnostics;
using Google.Protobuf;
using Ordo.Protocol.V1;

namespace Ordo.Client.Requests;

/// <summary>One write, with the state that the <see cref="WriteMachine{TConnection}"/> keeps for it.</summary>
internal abstract class PendingRequest
{
    /// <summary>The request of the unary method. Several streamed writes can share it.</summary>
    public IMessage Payload { get; private set; } = null!;

    /// <summary>The encoded size of the payload.</summary>
    public int PayloadBytes { get; private set; }

    /// <summary>
    /// Makes one attempt of the write as a unary call. It is null for a streamed write, and for the creation of the
    /// session.
    /// </summary>
    public Connections.CallAttempt<IMessage>? UnaryCall { get; set; }

    public TimeSpan Timeout { get; private set; }

    public CancellationToken CancellationToken { get; private set; }

    /// <summary>The W3C trace context of the caller's activity, or null if no trace is being recorded.</summary>
    public string? TraceParent { get; private set; }

    public WriteKind Kind { get; set; }

    public bool HasSession => Kind is WriteKind.Streamed or WriteKind.SessionCall;

    /// <summary>What to do after an unknown outcome, with a leading space. It is empty if there is no advice.</summary>
    public string RetryAdvice =>
        Payload switch
        {
            NextRequest { HasIdempotencyKey: true } or PublishRequest { HasIdempotencyKey: true } =>
                " Retry with the same idempotency key.",
            NextRequest or PublishRequest => " Use an idempotency key to make a retry safe.",
            _ => "",
        };

    /// <summary>Whether the machine has accepted the write and has not ended it yet.</summary>
    public bool IsPending { get; set; }

    /// <summary>Whether the caller has stopped waiting.</summary>
    public bool IsCanceled { get; set; }

    /// <summary>The request's node in one of the machine's lists, or null if it is in none.</summary>
    public LinkedListNode<PendingRequest>? Node { get; set; }

    /// <summary>
    /// The serial number that identifies this request within its client session. Retries use the same number.
    /// </summary>
    public ulong RequestNumber { get; set; }

    /// <summary>The requests that shared an item with this one in its latest attempt, including this one.</summary>
    public RequestGroup Group { get; set; }

    /// <summary>The position of this request in its <see cref="Group"/>, or null if it was not merged.</summary>
    public int? IndexInGroup => Group.IsMerged ? (int)(RequestNumber - Group.FirstNumber) : null;

    /// <summary>Whether the request may be merged with others. A traced request never is.</summary>
    public bool IsMergeable { get; set; }

    /// <summary>Whether backpressure has delayed the next attempt of this request.</summary>
    public bool IsHeldBack { get; set; }

    public TimeSpan Deadline { get; set; }

    public WriteOutcome Outcome { get; set; }

    public bool WasSent { get; set; }

    /// <summary>How many attempts have failed with an error reply.</summary>
    public int RetryCount { get; set; }

    /// <summary>Whether a member has already rejected the token of an attempt.</summary>
    public bool HasRetriedWithNewToken { get; set; }

    /// <summary>When the request is sent again, or null if no retry is scheduled.</summary>
    public TimeSpan? RetryAt { get; set; }

    /// <summary>Why the last attempt failed, or null.</summary>
    public string? LastError { get; set; }

    /// <summary>Whether another request can join the group of this size that this one starts.</summary>
    public bool CanMergeWith(PendingRequest other, int count) =>
        IsMergeable
        && other is { IsMergeable: true, Outcome.MayHaveTakenEffect: false }
        && RequestMerger.CanJoin(Payload, count, other.Payload);

    /// <summary>Stores this request's part of a successful reply, without resuming the caller.</summary>
    /// <param name="index">Which part of the reply belongs to this request, or null if all of it does.</param>
    /// <returns>The caller's error if the reply is malformed, and otherwise null.</returns>
    public Exception? TryStoreResult(IMessage reply, int? index)
    {
        try
        {
            StoreResult(reply, index);
            return null;
        }
#pragma warning disable CA1031 // The caller receives the exception, and the other writes of the frame are unaffected.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            return new OrdoOutcomeUnknownException("The request was executed, but its result is unreadable.", failure);
        }
    }

    /// <summary>Resumes the caller with the failure. If that is null, the caller gets the stored result.</summary>
    public abstract void Complete(Exception? failure);

    /// <summary>
    /// Lets the write continue without its caller, and returns the exception for that caller. From now on,
    /// <see cref="Complete"/> must no longer resume the caller.
    /// </summary>
    public virtual Exception DetachCaller() => new OperationCanceledException(CancellationToken);

    protected abstract void StoreResult(IMessage reply, int? index);

    protected void Initialize(IMessage payload, TimeSpan timeout, CancellationToken cancellationToken)
    {
        Payload = payload;
        PayloadBytes = payload.CalculateSize();
        Timeout = timeout;
        CancellationToken = cancellationToken;
        TraceParent = Activity.Current is { Recorded: true, IdFormat: ActivityIdFormat.W3C } activity
            ? activity.Id
            : null;
        IsMergeable = TraceParent is null && RequestMerger.IsMergeable(payload, PayloadBytes);
        IsHeldBack = false;
        Outcome = default;
        RetryCount = 0;
        HasRetriedWithNewToken = false;
        RetryAt = null;
        WasSent = false;
        LastError = null;
    }

    protected void ClearReferences()
    {
        CancellationToken = default;
        Payload = null!;
        UnaryCall = null;
        Group = default;
    }
}
