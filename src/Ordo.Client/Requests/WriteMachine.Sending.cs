using Google.Protobuf;
using Ordo.Protocol.V1;

namespace Ordo.Client.Requests;

// Decides what is sent. The stream carries frames, each of which is a batch of requests. Other writes are unary calls.
internal sealed partial class WriteMachine<TConnection>
{
    private readonly RequestFrameBuilder _frameBuilder = new(settings.CreateNonce);
    private readonly SendThrottle _throttle = new(settings.RetryPolicy);
    private readonly List<IMessage> _groupPayloads = [];
    private readonly Dictionary<PendingRequest, WriteCall<TConnection>> _callsInFlight = [];

    /// <summary>The connection of the open stream, or null while no stream is open.</summary>
    private TConnection? _streamConnection;

    /// <summary>The stream has sent or skipped all requests with a lower number.</summary>
    private ulong _nextNumberToSend = 1;

    /// <summary>
    /// How many replies the member owes on the stream, including those for writes that have timed out.
    /// </summary>
    private int _unansweredItemCount;

    /// <summary>Whether the stream sends nothing more, and is closed once it has all its replies.</summary>
    private bool _mustReplaceStream;

    /// <summary>Whether the driver must open a stream, unless it has one.</summary>
    public bool NeedsStream => SessionId != 0 && _window.Count > (_sessionCall is { Node: null } ? 1 : 0);

    public bool HasFrameToSend =>
        _nextNumberToSend < EndOfSendableNumbers && _streamConnection is not null && !_mustReplaceStream;

    public bool HasCallToSend => !IsClosed && (_dueCalls.Count > 0 || IsSessionCallDue);

    /// <summary>
    /// Whether there seems to be a single caller. If the last frame of replies has completed several writes, more
    /// requests are likely to follow, and a frame should wait for them.
    /// </summary>
    public bool HasSingleCaller => _window.Count == 1 && _answeredCountInLastFrame <= 1;

    public bool HasSessionAttemptsInFlight => _window.ListRequests().Any(request => request.Outcome.IsAwaitingReply);

    /// <summary>The lowest request number that cannot be sent yet.</summary>
    private ulong EndOfSendableNumbers =>
        SessionId == 0 || _isSessionLost
            ? 0
            : Math.Min(_window.NextRequestNumber, _window.LowestPendingRequestNumber + (ulong)_throttle.Limit);

    private bool IsSessionCallDue =>
        _sessionCall is { Node: null, Outcome.IsAwaitingReply: false, RetryAt: null } call
        && call.RequestNumber < EndOfSendableNumbers;

    /// <summary>Starts a new stream, which sends every pending request again with its original number.</summary>
    public void OnStreamOpened(TConnection connection)
    {
        _streamConnection = connection;
        _mustReplaceStream = false;
        RewindToOldestRequest();
    }

    /// <summary>Returns the next frame for the stream, or null if nothing can be sent now.</summary>
    /// <remarks>The next call reuses the frame, so the driver must have sent it by then.</remarks>
    /// <param name="retryCount">How many writes of the frame have been sent before.</param>
    public ExecuteRequest? TakeFrame(TimeSpan now, out int retryCount)
    {
        retryCount = 0;
        if (!HasFrameToSend)
        {
            return null;
        }

        _frameBuilder.Reset(SessionId, _window.LowestPendingRequestNumber);
        for (var end = EndOfSendableNumbers; _nextNumberToSend < end; _nextNumberToSend++)
        {
            // Skip the requests that are in flight, and those whose retry is not due yet.
            var request = _window.Find(_nextNumberToSend);
            if (request is { Kind: WriteKind.Streamed, Outcome.IsAwaitingReply: false, RetryAt: null })
            {
                if (!_frameBuilder.HasCapacityFor(request))
                {
                    break; // This frame is full, so the request is sent in the next frame.
                }

                retryCount += AddToFrame(request);
            }
        }

        if (_unansweredItemCount == 0)
        {
            _streamSilentSince = now;
        }

        var itemCount = _frameBuilder.Frame.Items.Count;
        _unansweredItemCount += itemCount;
        return itemCount > 0 ? _frameBuilder.Frame : null;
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

        var request = IsSessionCallDue ? _sessionCall! : _dueCalls.First!.Value;
        SessionRequest? session = null;
        if (request.HasSession)
        {
            var number = request.RequestNumber;
            if (!request.Outcome.MayHaveTakenEffect)
            {
                request.Group = new(number, number, settings.CreateNonce(), request.Payload, request.PayloadBytes);
            }

            session = new()
            {
                SessionId = SessionId,
                RequestNumber = number,
                LowestPending = _window.LowestPendingRequestNumber,
                Nonce = request.Group.Nonce,
            };
        }
        else
        {
            Unlink(request);
        }

        // A write that cannot be resent to another member waits for as long as its member is alive.
        var remaining = TimeSpan.FromTicks(Math.Max(0, (UpdateDeadline(request) - now).Ticks));
        var stallTimeout = GetStallTimeout(request.PayloadBytes);
        var timeout = request.Kind == WriteKind.Unrepeatable || remaining < stallTimeout ? remaining : stallTimeout;
        var call = new WriteCall<TConnection>(request, session, connection, now, timeout, IsRetry: request.WasSent);
        RecordAttempt(request);
        _callsInFlight.Add(request, call);
        return call;
    }

    /// <summary>Adds one item for a request and the rest of its group. Returns how many of them are retries.</summary>
    private int AddToFrame(PendingRequest request)
    {
        var retryCount = 0;
        var group = request.Outcome.MayHaveTakenEffect ? request.Group : FormGroup(request);
        for (var number = group.FirstNumber; number <= group.LastNumber; number++)
        {
            if (_window.Find(number) is { } grouped)
            {
                retryCount += grouped.WasSent ? 1 : 0;
                grouped.Group = group;
                RecordAttempt(grouped);
            }
        }

        _frameBuilder.Add(request);
        return retryCount;
    }

    private RequestGroup FormGroup(PendingRequest first)
    {
        var (lastNumber, bytes) = (first.RequestNumber, first.PayloadBytes);
        _groupPayloads.Add(first.Payload);
        while (_window.Find(lastNumber + 1) is { } next && first.CanMergeWith(next, _groupPayloads.Count))
        {
            lastNumber++;
            bytes += next.PayloadBytes;
            _groupPayloads.Add(next.Payload);
        }

        var payload = _groupPayloads.Count > 1 ? RequestMerger.Merge(_groupPayloads) : first.Payload;
        _groupPayloads.Clear();
        return new RequestGroup(first.RequestNumber, lastNumber, _frameBuilder.Nonce, payload, bytes);
    }

    private void RecordAttempt(PendingRequest request)
    {
        UpdateDeadline(request);
        request.RetryAt = null;
        request.WasSent = true;
        request.IsHeldBack = false;
        request.Outcome = request.Outcome.AfterSending();
    }

    private void ReleaseDueRetries(TimeSpan now)
    {
        foreach (var request in _window.ListRequests().Concat(_delayedCalls.ToList()))
        {
            if (request.RetryAt <= now)
            {
                MakeDue(request);
            }
        }
    }

    private void MakeDue(PendingRequest request)
    {
        request.RetryAt = null;
        if (request.HasSession)
        {
            _nextNumberToSend = Math.Min(_nextNumberToSend, request.RequestNumber);
        }
        else
        {
            Unlink(request);
            request.Node = _dueCalls.AddLast(request);
        }
    }

    /// <summary>Makes all requests of the session due, so that they are sent again in their original order.</summary>
    private void RewindToOldestRequest()
    {
        foreach (var request in _window.ListRequests())
        {
            request.RetryAt = null;
        }

        _nextNumberToSend = _window.LowestPendingRequestNumber;
    }
}
