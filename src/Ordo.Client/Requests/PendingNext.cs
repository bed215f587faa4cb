using System.Diagnostics;
using System.Threading.Tasks.Sources;
using Google.Protobuf;

namespace Ordo.Client.Requests;

/// <summary>
/// One caller that waits for ids: what it asked for, and the source of its <see cref="ValueTask{TResult}"/>.
/// </summary>
/// <remarks>
/// Its lane decides under the lane's lock who ends it, and ends it outside. It goes back to the pool when the caller
/// has taken the result. Times are timestamps of the client's clock.
/// </remarks>
internal sealed class PendingNext(RequestPool pool) : IValueTaskSource<IdRange>, IValueTaskSource<long>
{
    private ManualResetValueTaskSourceCore<IdRange> _source = new() { RunContinuationsAsynchronously = true };
    private CancellationTokenRegistration _cancellation;
    private TaskCompletionSource<IdRange>? _abandoned;

    public string Name { get; private set; } = "";
    public int Count { get; private set; }
    public string? Key { get; private set; }
    public bool MustExist { get; private set; }

    /// <summary>
    /// What it publishes, one message or several, or for which documents it wants numbers; null when it asks for ids.
    /// </summary>
    public IMessage? Messages { get; private set; }

    /// <summary>What is not known while its outcome is not.</summary>
    public string Doubt =>
        Messages is null or Protocol.V1.Issue ? "ids may have been given" : "the messages may have been published";

    /// <summary>Why a member did not do it, as the last one said that was asked; null when none said so.</summary>
    public string? NotDone { get; set; }

    /// <summary>Its number in the session of its lane.</summary>
    public ulong Number { get; set; }

    public long Deadline { get; set; }
    public long StartedAt { get; private set; }

    /// <summary>
    /// In how many places it may be done: how often it was sent, less the times a member said that it was not done.
    /// </summary>
    public int Doubts { get; set; }

    public bool WasSent { get; set; }

    /// <summary>How often a member did not do it or did not know; it spaces the repeats.</summary>
    public int Repeats { get; set; }

    /// <summary>When it is to be sent again; 0 when it does not wait for that.</summary>
    public long RepeatAt { get; set; }

    public CancellationToken Token { get; private set; }

    /// <summary>The trace that it belongs to; null when nobody records one.</summary>
    public string? TraceParent { get; private set; }

    /// <summary>Names the caller's task; to be read before anybody can end it.</summary>
    public short Version => _source.Version;

    public void Start(
        string name,
        int count,
        IMessage? messages,
        string? key,
        bool mustExist,
        long startedAt,
        long deadline,
        CancellationToken token
    )
    {
        (Name, Count, Messages, Key, MustExist) = (name, count, messages, key, mustExist);
        (StartedAt, Deadline, Token) = (startedAt, deadline, token);
        TraceParent = Activity.Current is { Recorded: true, IdFormat: ActivityIdFormat.W3C } trace ? trace.Id : null;
        (Doubts, Repeats, RepeatAt, WasSent, NotDone) = (0, 0, 0, false, null);
    }

    /// <summary>Lets the caller's token end the wait. When it has ended already, nothing is left behind.</summary>
    public void Watch(Lane lane)
    {
        if (Token.CanBeCanceled)
        {
            _cancellation = Token.UnsafeRegister(
                static (state, _) => ((Watched)state!).Cancel(),
                new Watched(lane, this)
            );
        }
    }

    public void Succeed(in IdRange ids)
    {
        if (_abandoned is { } abandoned)
        {
            abandoned.TrySetResult(ids);
            OrdoClientTelemetry.Abandoned(ids.Count);
        }
        else
        {
            _source.SetResult(ids);
        }
    }

    public void Fail(Exception failure)
    {
        if (_abandoned is { } abandoned)
        {
            abandoned.TrySetException(failure);
            _ = abandoned.Task.Exception; // Seen: nobody need look at the outcome of what they cancelled.
        }
        else
        {
            _source.SetException(failure);
        }
    }

    /// <summary>
    /// Detaches the caller, though its request is under way; <see cref="EndWait"/> then tells it the exception.
    /// </summary>
    /// <remarks>
    /// Called under the lane's lock, so that nobody ends the request at the same time; the wait is ended outside.
    /// </remarks>
    public Exception Abandon()
    {
        _abandoned = new TaskCompletionSource<IdRange>(TaskCreationOptions.RunContinuationsAsynchronously);
        return new OrdoCanceledException(_abandoned.Task, Token);
    }

    public void EndWait(Exception cancelled) => _source.SetException(cancelled);

    IdRange IValueTaskSource<IdRange>.GetResult(short token) => Take(token);

    long IValueTaskSource<long>.GetResult(short token) => Take(token).First;

    ValueTaskSourceStatus IValueTaskSource<IdRange>.GetStatus(short token) => _source.GetStatus(token);

    ValueTaskSourceStatus IValueTaskSource<long>.GetStatus(short token) => _source.GetStatus(token);

    void IValueTaskSource<IdRange>.OnCompleted(
        Action<object?> continuation,
        object? state,
        short token,
        ValueTaskSourceOnCompletedFlags flags
    ) => _source.OnCompleted(continuation, state, token, flags);

    void IValueTaskSource<long>.OnCompleted(
        Action<object?> continuation,
        object? state,
        short token,
        ValueTaskSourceOnCompletedFlags flags
    ) => _source.OnCompleted(continuation, state, token, flags);

    private IdRange Take(short token)
    {
        // Before its end the request is in its lane's window, and must not go back to the pool.
        if (_source.GetStatus(token) == ValueTaskSourceStatus.Pending)
        {
            throw new InvalidOperationException(
                "The ids are not there yet. Await the call, or wait for what its AsTask() gives."
            );
        }

        try
        {
            return _source.GetResult(token);
        }
        finally
        {
            // A token that is being cancelled at this moment is done with this request when this returns.
            _cancellation.Dispose();
            Debug.Assert(_source.Version == token, "A result is taken once.");
            if (_abandoned is null)
            {
                Release();
            }
        }
    }

    private void Release()
    {
        _source.Reset();
        _cancellation = default;
        Token = default;
        Key = null;
        Messages = null;
        pool.Return(this);
    }

    private sealed record Watched(Lane Lane, PendingNext Request)
    {
        public void Cancel() => Lane.Cancel(Request);
    }
}
