using System.Diagnostics;
using Google.Protobuf;

namespace Ordo.Client.Requests;

// Keeps the callers, each of which has its own deadline, cancellation and error. The methods that end a caller's wait
// add it to a list, which the driver resumes later.
internal sealed partial class Batch
{
    /// <summary>The span of a batch links to each traced caller. OpenTelemetry keeps 128 links by default.</summary>
    private const int MaxTracedCallers = 128;

    /// <summary>
    /// The callers in the order of their shares, and thus of their deadlines. One that has left keeps its place until
    /// <see cref="Seal"/> builds a new request.
    /// </summary>
    private readonly List<WaitingCaller> _callers = new(capacity: 1);
    private int _firstWaitingIndex;
    private int _tracedCallerCount;

    /// <summary>No caller times out before this time.</summary>
    private TimeSpan _minDeadline;

    public Batch(WaitingCaller caller, WriteKind kind)
        : this(caller.Request, kind)
    {
        Timeout = caller.Timeout;
        OriginalDeadline = caller.Deadline;
        UnaryCall = caller.UnaryCall;
        Append(caller);
    }

    /// <summary>The batcher in which the batch is open, or null if no caller can join it.</summary>
    public Batcher? OpenIn { get; set; }

    /// <inheritdoc cref="WaitingCaller.UnaryCall"/>
    public Connections.CallAttempt<IMessage>? UnaryCall { get; }

    /// <summary>How many callers still await the outcome.</summary>
    public int WaitingCount { get; private set; }

    /// <summary>How many callers have added a request of their own, instead of raising a count.</summary>
    public int DistinctRequestCount { get; private set; } = 1;

    /// <summary>The recorded spans of the callers in the latest attempt, or null if there are none.</summary>
    public List<Activity>? Spans { get; private set; }

    public TimeSpan Timeout { get; }

    /// <summary>The deadline of the first caller. A batch that was opened later has a later one.</summary>
    public TimeSpan OriginalDeadline { get; private init; }

    /// <summary>When the next caller times out.</summary>
    public TimeSpan Deadline => WaitingCount > 0 ? GetDeadline(_callers[_firstWaitingIndex]) : TimeSpan.MaxValue;

    public bool IsMerged => _callers.Count > 1;

    /// <summary>Adds a caller to an open batch. Returns false if its request cannot be merged.</summary>
    public bool TryAdd(WaitingCaller caller)
    {
        // A batch keeps the callers that have left until it is sent. In an outage, it must therefore come to an end.
        if (_firstWaitingIndex > 0 || _tracedCallerCount == MaxTracedCallers)
        {
            return false;
        }

        if (BatchCodec.TryJoin(Request, _callers.Count, RequestBytes, caller.Request) is not { } addedBytes)
        {
            return false;
        }

        RequestBytes += addedBytes;
        DistinctRequestCount += addedBytes > 0 ? 1 : 0;
        Append(caller);
        return true;
    }

    /// <summary>Keeps further callers out.</summary>
    public void Close() => OpenIn?.Close(this);

    /// <summary>Builds the request for the callers that still wait. No earlier attempt may have taken effect.</summary>
    public void Seal(ulong nonce)
    {
        if (Outcome.MayHaveTakenEffect)
        {
            throw new UnreachableException($"Request {RequestNumber} is in doubt, so it must not change.");
        }

        Close();
        if (WaitingCount < _callers.Count)
        {
            _callers.RemoveAll(static caller => caller.Batch is null);
            _firstWaitingIndex = 0;
        }

        Request = BatchCodec.Merge(_callers);
        Nonce = nonce;
        Spans = null;
        for (var i = 0; _tracedCallerCount > 0 && i < _callers.Count; i++)
        {
            if (_callers[i].Span is { } span)
            {
                (Spans ??= new(_tracedCallerCount)).Add(span);
            }
        }
    }

    /// <summary>Gives each caller its whole timeout from this time on, if it has less.</summary>
    public void RestartTimeoutAt(TimeSpan time)
    {
        if (time + Timeout > _minDeadline)
        {
            _minDeadline = time + Timeout;
        }
    }

    /// <summary>Gives each waiting caller its share of a successful reply.</summary>
    public void Complete(IMessage? reply, List<WaitingCaller> ended)
    {
        ended.EnsureCapacity(ended.Count + WaitingCount);
        if (
            reply is not null
            && BatchCodec.TrySplit(_callers, reply, ended, static (caller, share, ended) =>
                Deliver(caller, share, ended)
            )
        )
        {
            WaitingCount = 0;
        }
        else
        {
            var cause = new OrdoOutcomeUnknownException($"The member's reply does not match the request.{RetryAdvice}");
            Fail(cause, ended);
        }
    }

    /// <summary>Fails all waiting callers. The <see cref="Outcome"/> decides which kind of error they get.</summary>
    public void Fail(OrdoException cause, List<WaitingCaller> ended) => FailWhere(static _ => true, cause, ended);

    /// <summary>Fails the callers whose deadline is not after this time.</summary>
    public void FailExpired(TimeSpan time, OrdoException cause, List<WaitingCaller> ended) =>
        FailWhere(caller => GetDeadline(caller) <= time, cause, ended);

    /// <summary>Fails the callers that have canceled, if it is certain that their requests had no effect.</summary>
    public void DropCanceled(List<WaitingCaller> ended)
    {
        if (!Outcome.MayHaveTakenEffect && _callers.Exists(static caller => caller.IsCanceled))
        {
            var cause = new OrdoUnavailableException("The call was canceled, and its request was not executed.");
            FailWhere(static caller => caller.IsCanceled, cause, ended);
        }
    }

    /// <summary>
    /// Handles a caller that has stopped waiting, and returns its exception. If its request may have taken effect, it
    /// stays in the batch, so that the application can still learn the result.
    /// </summary>
    public Exception Cancel(WaitingCaller caller)
    {
        if (!Outcome.MayHaveTakenEffect)
        {
            Remove(caller);
            return new OperationCanceledException(
                "The call was canceled before its request was executed. Nothing was changed in the cluster.",
                caller.CancellationToken
            );
        }

        caller.IsCanceled = true;
        var canceled = caller.Detach();
        return Kind == WriteKind.Expiring ? new OperationCanceledException(caller.CancellationToken) : canceled;
    }

    /// <summary>Moves each waiting caller into a batch of its own. No attempt may have taken effect.</summary>
    public List<Batch> Split()
    {
        if (Outcome.MayHaveTakenEffect)
        {
            throw new UnreachableException($"Request {RequestNumber} is in doubt, so it must not be split.");
        }

        WaitingCount = 0;
        return _callers
            .FindAll(static caller => caller.Batch is not null)
            .ConvertAll(caller => new Batch(caller, Kind) { OriginalDeadline = OriginalDeadline });
    }

    private static void Deliver(WaitingCaller caller, ReplyShare share, List<WaitingCaller> ended)
    {
        if (caller.Batch is null)
        {
            return;
        }

        caller.Batch = null;
        ended.Add(caller);
        if (share.Problem is { } problem)
        {
            // Every attempt of the batch gets this error for this caller, so it replaces all doubt about earlier ones.
            var outcome = default(WriteOutcome).AfterError(problem.GetErrorCode(), hasSession: false);
            var cause = problem.ToRejectionOrNull() ?? new OrdoOutcomeUnknownException(problem.Detail);
            caller.Failure = outcome.ToException(cause);
            return;
        }

        try
        {
            caller.Accept(share);
        }
#pragma warning disable CA1031 // The caller receives the exception, and the other callers are unaffected.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            const string Message = "The request was executed, but its result is unreadable.";
            caller.Failure = new OrdoOutcomeUnknownException(Message, failure);
        }
    }

    private TimeSpan GetDeadline(WaitingCaller caller) =>
        caller.Deadline > _minDeadline ? caller.Deadline : _minDeadline;

    private void FailWhere(Predicate<WaitingCaller> condition, OrdoException cause, List<WaitingCaller> ended)
    {
        for (var i = _firstWaitingIndex; i < _callers.Count; i++)
        {
            if (_callers[i] is { Batch: not null } caller && condition(caller))
            {
                caller.Failure = Outcome.ToException(cause.Copy());
                Remove(caller);
                ended.Add(caller);
            }
        }
    }

    private void Append(WaitingCaller caller)
    {
        caller.Batch = this;
        _callers.Add(caller);
        _tracedCallerCount += caller.Span is null ? 0 : 1;
        WaitingCount++;
    }

    private void Remove(WaitingCaller caller)
    {
        caller.Batch = null;
        WaitingCount--;
        while (_firstWaitingIndex < _callers.Count && _callers[_firstWaitingIndex].Batch is null)
        {
            _firstWaitingIndex++;
        }
    }
}
