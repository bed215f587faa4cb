using System.Diagnostics;
using Google.Protobuf;

namespace Ordo.Client.Requests;

/// <summary>One caller of a write, with its own request, timeout, cancellation and result.</summary>
/// <param name="request">The request of the unary method. Callers of a streamed write can share one object.</param>
internal abstract class WaitingCaller(IMessage request, TimeSpan timeout, CancellationToken cancellationToken)
{
    public IMessage Request => request;

    public TimeSpan Timeout => timeout;

    public CancellationToken CancellationToken => cancellationToken;

    /// <summary>Makes one attempt of the write as a unary call. It is null for a streamed write.</summary>
    public Connections.CallAttempt<IMessage>? UnaryCall { get; init; }

    /// <summary>The caller's span, or null if no trace is being recorded.</summary>
    public Activity? Span { get; } =
        Activity.Current is { Recorded: true, IdFormat: ActivityIdFormat.W3C } current ? current : null;

    public TimeSpan Deadline { get; set; }

    /// <summary>The batch whose outcome this caller awaits. It is null before and after that wait.</summary>
    public Batch? Batch { get; set; }

    /// <summary>Whether the caller has canceled after its request was sent.</summary>
    public bool IsCanceled { get; set; }

    /// <summary>The error with which the call has ended, or null.</summary>
    public Exception? Failure { get; set; }

    /// <summary>Stores the caller's result, without resuming it.</summary>
    public abstract void Accept(ReplyShare share);

    /// <summary>Runs the caller's code on this thread, with the <see cref="Failure"/> or the stored result.</summary>
    public abstract void Resume();

    /// <summary>
    /// Returns the exception for a caller that cancels while its request may still take effect. From now on,
    /// <see cref="Resume"/> reports the outcome through that exception.
    /// </summary>
    public virtual Exception Detach() => new OperationCanceledException(CancellationToken);
}
