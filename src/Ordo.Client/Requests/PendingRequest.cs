using System.Diagnostics;
using Google.Protobuf;
using Ordo.Client.Connections;
using Ordo.Protocol.V1;

namespace Ordo.Client.Requests;

/// <summary>A request to issue IDs, publish messages, or acquire or release a lock.</summary>
/// <remarks>
/// To complete a request exactly once, a thread first removes it from its <see cref="SessionStream"/> under the
/// stream's lock, and then completes it outside the lock. The request returns to the pool when the caller has read the
/// result. All times are timestamps of the client's clock.
/// </remarks>
internal abstract class PendingRequest
{
    private CancellationTokenRegistration _cancellationRegistration;

    /// <summary>The request of the unary method. It never changes, so several calls can share it.</summary>
    public IMessage Payload { get; private set; } = null!;

    /// <summary>The encoded size of the payload.</summary>
    public int PayloadBytes { get; private set; }

    /// <summary>What to do after an unknown outcome. The client itself handles that of a lock request.</summary>
    public string RetryAdvice =>
        Payload is NextRequest { HasIdempotencyKey: true } or PublishRequest { HasIdempotencyKey: true }
            ? "Retry with the same idempotency key."
            : "Use an idempotency key to make a retry safe.";

    /// <summary>The message of the last error reply, or null.</summary>
    public string? LastErrorMessage { get; set; }

    /// <summary>
    /// The serial number that identifies this request within its client session. Retries use the same number.
    /// </summary>
    public ulong RequestNumber { get; set; }

    /// <summary>The requests that shared an item with this one in its latest attempt, including this one.</summary>
    public RequestGroup Group { get; set; }

    /// <summary>The request's node in the stream's backlog, or null if the request is not waiting there.</summary>
    public LinkedListNode<PendingRequest>? BacklogNode { get; set; }

    /// <summary>Whether backpressure has delayed the next attempt of this request.</summary>
    public bool IsHeldBack { get; set; }

    public long Deadline { get; set; }

    public WriteOutcome Outcome { get; set; }

    public bool WasSent { get; set; }

    /// <summary>How many attempts have failed with an error reply.</summary>
    public int RetryCount { get; set; }

    /// <summary>Whether a member has already rejected the token of an attempt.</summary>
    public bool HasRetriedWithNewToken { get; set; }

    /// <summary>The timestamp at which the request is sent again, or 0 if no retry is scheduled.</summary>
    public long RetryAt { get; set; }

    public CancellationToken CancellationToken { get; private set; }

    /// <summary>The W3C trace context of the caller's activity, or null if no trace is being recorded.</summary>
    public string? TraceParent { get; private set; }

    /// <summary>Whether the request may be merged with others. A traced request never is.</summary>
    public bool IsMergeable { get; set; }

    /// <summary>The position of this request in its <see cref="Group"/>, or null if it was not merged.</summary>
    public int? IndexInGroup => Group.IsMerged ? (int)(RequestNumber - Group.FirstNumber) : null;

    /// <summary>Whether another request can join the group of this size that this one starts.</summary>
    public bool CanMergeWith(PendingRequest other, int count) =>
        IsMergeable
        && other is { IsMergeable: true, Outcome.MayHaveTakenEffect: false }
        && RequestMerger.CanJoin(Payload, count, other.Payload);

    protected void Initialize(IMessage payload, long deadline, CancellationToken cancellationToken)
    {
        Payload = payload;
        PayloadBytes = payload.CalculateSize();
        IsHeldBack = false;
        Deadline = deadline;
        CancellationToken = cancellationToken;
        TraceParent = Activity.Current is { Recorded: true, IdFormat: ActivityIdFormat.W3C } activity
            ? activity.Id
            : null;
        IsMergeable = TraceParent is null && RequestMerger.IsMergeable(payload, PayloadBytes);
        Outcome = default;
        RetryCount = 0;
        HasRetriedWithNewToken = false;
        RetryAt = 0;
        WasSent = false;
        LastErrorMessage = null;
    }

    /// <summary>Registers a callback that ends the caller's wait when the token is canceled.</summary>
    public void RegisterCancellation(SessionStream stream)
    {
        if (CancellationToken.CanBeCanceled)
        {
            _cancellationRegistration = CancellationToken.UnsafeRegister(
                static (state, _) => ((CancellationCallbackState)state!).Cancel(),
                new CancellationCallbackState(stream, this)
            );
        }
    }

    /// <summary>Stores this request's part of a successful response, without resuming the caller.</summary>
    public abstract void StoreResult(ResponseItem response);

    /// <summary>Completes the request with the stored result.</summary>
    public abstract void DeliverResult();

    public abstract void SetException(Exception failure);

    /// <summary>
    /// Handles a cancellation after the request was sent. The request continues, and its result goes to the
    /// <c>Outcome</c> task of the returned exception. Pass that exception to <see cref="FailCallerTask"/>.
    /// </summary>
    /// <remarks>Call it under the stream's lock, so that the request cannot complete at the same time.</remarks>
    public abstract Exception DetachCaller();

    public abstract void FailCallerTask(Exception exception);

    /// <summary>
    /// Waits for a running cancellation callback, so that it cannot affect the next user of this object.
    /// </summary>
    protected void UnregisterCancellation() => _cancellationRegistration.Dispose();

    protected void ClearReferences()
    {
        _cancellationRegistration = default;
        CancellationToken = default;
        Payload = null!;
        Group = default;
    }

    private sealed record CancellationCallbackState(SessionStream Stream, PendingRequest Request)
    {
        public void Cancel() => Stream.CancelRequest(Request);
    }
}
