using Google.Protobuf;
using Ordo.Protocol.V1;

namespace Ordo.Client.Requests;

/// <summary>
/// One write as the <see cref="WriteMachine{TConnection}"/> and the cluster see it, with one request number and one
/// outcome. It serves one or more callers.
/// </summary>
/// <remarks>
/// While an attempt may have taken effect, every retry has the same number, nonce and request, even if some callers
/// have canceled or timed out. The cluster can therefore recognize it.
/// </remarks>
internal sealed partial class Batch
{
    /// <summary>Creates a batch that no caller waits for. It has no deadline.</summary>
    public Batch(IMessage request, WriteKind kind)
    {
        Request = request;
        RequestBytes = request.CalculateSize();
        Kind = kind;
    }

    /// <summary>The request of the latest attempt, or that of the first caller before any attempt.</summary>
    public IMessage Request { get; private set; }

    /// <summary>An upper bound for the encoded size of the request. It grows only while the batch is open.</summary>
    public int RequestBytes { get; private set; }

    public WriteKind Kind { get; }

    public bool HasSession => Kind is WriteKind.Streamed or WriteKind.SessionCall;

    /// <summary>What a <see cref="WriteKind.SessionCall"/> changes.</summary>
    public CallScope Scope => field ??= new(Request);

    /// <summary>What to do after an unknown outcome, with a leading space. It is empty if there is no advice.</summary>
    public string RetryAdvice =>
        (Request is NextGroupRequest group ? group.Requests[0] : Request) switch
        {
            NextRequest { HasIdempotencyKey: true } or PublishRequest { HasIdempotencyKey: true } =>
                " Retry with the same idempotency key.",
            NextRequest or PublishRequest => " Use an idempotency key to make a retry safe.",
            _ => "",
        };

    /// <summary>Whether the machine has accepted the batch and has not ended it yet.</summary>
    public bool IsPending { get; set; }

    /// <summary>The batch's node in one of the machine's lists, or null if it is in none.</summary>
    public LinkedListNode<Batch>? Node { get; set; }

    /// <summary>Identifies the batch within its client session. It is 0 until the batch enters the window.</summary>
    public ulong RequestNumber { get; set; }

    /// <inheritdoc cref="SessionRequest.Nonce"/>
    public ulong Nonce { get; private set; }

    /// <summary>Whether the next attempt waits for its turn behind other batches of the session.</summary>
    public bool IsHeldBack { get; set; }

    public WriteOutcome Outcome { get; set; }

    /// <summary>Whether a member has rejected a retry that sought the result of an earlier attempt.</summary>
    public bool WasRejectedInDoubt { get; set; }

    public bool WasSent { get; set; }

    /// <summary>How many attempts have failed with an error reply.</summary>
    public int RetryCount { get; set; }

    /// <summary>Whether a member has already rejected the token of an attempt.</summary>
    public bool HasRetriedWithNewToken { get; set; }

    /// <summary>When the batch is sent again, or null if no retry is scheduled.</summary>
    public TimeSpan? RetryAt { get; set; }

    /// <summary>Why the last attempt failed, or null.</summary>
    public string? LastError { get; set; }
}
