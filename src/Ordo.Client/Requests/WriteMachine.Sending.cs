using Ordo.Protocol.V1;

namespace Ordo.Client.Requests;

// Decides what is sent. The stream carries frames, each with one or more batches. Other writes are unary calls.
internal sealed partial class WriteMachine<TConnection>
{
    private readonly RequestFrame _frame = new(settings.CreateNonce);
    private readonly SendThrottle _throttle = new(settings.RetryPolicy);
    private readonly Dictionary<Batch, WriteCall<TConnection>> _callsInFlight = [];

    /// <summary>The connection of the open stream, or null while no stream is open.</summary>
    private TConnection? _streamConnection;

    /// <summary>The stream has sent or skipped all batches with a lower number.</summary>
    private ulong _nextNumberToSend = 1;

    /// <summary>
    /// How many replies the member owes on the stream, including those for batches that have timed out.
    /// </summary>
    private int _unansweredItemCount;

    /// <summary>Whether the stream sends nothing more, and is closed once it has all its replies.</summary>
    private bool _mustReplaceStream;

    /// <summary>Calls with and without a session take turns, so that a burst of one kind delays no other.</summary>
    private bool _wasLastCallInSession;

    /// <summary>Whether the driver must open a stream, unless it has one.</summary>
    public bool NeedsStream => SessionId != 0 && (_backlog.Count > 0 || _window.Count > _sessionCalls.Count);

    public bool HasFrameToSend =>
        (HasNumberToSend || CanSendFromBacklog) && _streamConnection is not null && !_mustReplaceStream;

    public bool HasCallToSend => !IsClosed && (_dueCalls.Count > 0 || DueSessionCall is not null);

    public bool HasSessionAttemptsInFlight => _window.ListBatches().Any(batch => batch.Outcome.IsAwaitingReply);

    private ulong EndOfThrottle => _window.LowestPendingRequestNumber + (ulong)_throttle.Limit;

    /// <summary>The lowest request number that cannot be sent yet.</summary>
    private ulong EndOfSendableNumbers => SessionId == 0 || _isSessionLost ? 0 : EndOfThrottle;

    private bool HasNumberToSend => _nextNumberToSend < Math.Min(_window.NextRequestNumber, EndOfSendableNumbers);

    private bool CanSendFromBacklog =>
        _backlog.Count > 0 && _window.HasCapacity && _window.NextRequestNumber < EndOfSendableNumbers;

    private Batch? DueSessionCall => _sessionCalls.FindDue(EndOfSendableNumbers);

    /// <summary>Starts a new stream, which sends every pending batch again with its original number.</summary>
    public void OnStreamOpened(TConnection connection)
    {
        _streamConnection = connection;
        _mustReplaceStream = false;
        RewindToOldestBatch();
    }

    /// <summary>Returns the next frame for the stream, or null if nothing can be sent now.</summary>
    /// <remarks>The next call reuses the frame, so the driver must have sent it by then.</remarks>
    public RequestFrame? TakeFrame(TimeSpan now)
    {
        if (!HasFrameToSend)
        {
            return null;
        }

        _frame.Reset(SessionId, _window.LowestPendingRequestNumber);
        if (TryAddRetries())
        {
            AddFromBacklog();
        }

        if (_unansweredItemCount == 0)
        {
            _streamSilentSince = now;
        }

        var itemCount = _frame.Message.Items.Count;
        _unansweredItemCount += itemCount;
        return itemCount > 0 ? _frame : null;
    }

    /// <summary>Returns the next unary call, or null if none can be sent now.</summary>
    /// <remarks>
    /// The driver must report its end to <see cref="OnCallSucceeded"/> or <see cref="OnCallFailed"/>.
    /// </remarks>
    public WriteCall<TConnection>? TakeCall(TConnection connection, TimeSpan now)
    {
        if (!HasCallToSend)
        {
            return null;
        }

        var sessionless = _dueCalls.First?.Value;
        var batch = (_wasLastCallInSession ? sessionless : null) ?? DueSessionCall ?? sessionless!;
        _wasLastCallInSession = batch.HasSession;
        SessionRequest? session = null;
        if (batch.HasSession)
        {
            if (!batch.Outcome.MayHaveTakenEffect)
            {
                batch.Seal(settings.CreateNonce());
            }

            session = new()
            {
                SessionId = SessionId,
                RequestNumber = batch.RequestNumber,
                LowestPending = _window.LowestPendingRequestNumber,
                Nonce = batch.Nonce,
            };
        }
        else
        {
            Unlink(batch);
        }

        // A write that cannot be resent to another member waits for as long as its member is alive.
        var remaining = TimeSpan.FromTicks(Math.Max(0, (UpdateDeadline(batch) - now).Ticks));
        var stallTimeout = GetStallTimeout(batch.RequestBytes);
        var timeout = batch.Kind == WriteKind.Unrepeatable || remaining < stallTimeout ? remaining : stallTimeout;
        var call = new WriteCall<TConnection>(batch, session, connection, now, timeout, IsRetry: batch.WasSent);
        RecordAttempt(batch);
        _callsInFlight.Add(batch, call);
        return call;
    }

    /// <summary>Adds the batches of the window that are due. Returns false if the frame is full.</summary>
    private bool TryAddRetries()
    {
        for (; HasNumberToSend; _nextNumberToSend++)
        {
            // Skip the batches that are in flight, and those whose retry is not due yet.
            var batch = _window.Find(_nextNumberToSend);
            if (batch is { Kind: WriteKind.Streamed, Outcome.IsAwaitingReply: false, RetryAt: null })
            {
                if (!_frame.HasCapacityFor(batch))
                {
                    return false;
                }

                AddToFrame(batch);
            }
        }

        return true;
    }

    private void AddFromBacklog()
    {
        while (CanSendFromBacklog && _backlog.First!.Value is var batch && _frame.HasCapacityFor(batch))
        {
            Unlink(batch);
            _window.Add(batch);
            _nextNumberToSend = _window.NextRequestNumber;
            AddToFrame(batch);
        }
    }

    private void AddToFrame(Batch batch)
    {
        if (!batch.Outcome.MayHaveTakenEffect)
        {
            batch.Seal(_frame.Nonce);
        }

        _frame.Add(batch);
        RecordAttempt(batch);
    }

    private void RecordAttempt(Batch batch)
    {
        UpdateDeadline(batch);
        batch.RetryAt = null;
        batch.WasSent = true;
        batch.IsHeldBack = false;
        batch.Outcome = batch.Outcome.AfterSending();
    }

    private void ReleaseDueRetries(TimeSpan now)
    {
        foreach (var batch in _window.ListBatches().Concat(_delayedCalls.ToList()))
        {
            if (batch.RetryAt <= now)
            {
                MakeDue(batch);
            }
        }
    }

    private void MakeDue(Batch batch)
    {
        batch.RetryAt = null;
        if (batch.HasSession)
        {
            _nextNumberToSend = Math.Min(_nextNumberToSend, batch.RequestNumber);
        }
        else
        {
            Unlink(batch);
            batch.Node = _dueCalls.AddLast(batch);
        }
    }

    /// <summary>Makes all batches of the window due, so that they are sent again in their original order.</summary>
    private void RewindToOldestBatch()
    {
        foreach (var batch in _window.ListBatches())
        {
            batch.RetryAt = null;
        }

        _nextNumberToSend = _window.LowestPendingRequestNumber;
    }
}
