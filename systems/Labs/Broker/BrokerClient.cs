using Ordo.Primitives;
using Ordo.Systems.Labs.Broker.Core;
using Ordo.Systems.Labs.Broker.ZeroMq;

namespace Ordo.Systems.Labs.Broker;

/// <summary>
/// Sends input lines to a broker, and prints what the broker publishes. The client sends the next line only after the
/// broker has acknowledged the previous one.
/// </summary>
/// <remarks>
/// The client emulates a REQ socket with request IDs (ZMQ_REQ_CORRELATE). If the connection breaks, it resends the
/// unacknowledged line, which may then be published twice. A slow acknowledgment does not cause a resend.
/// </remarks>
internal sealed class BrokerClient : IDisposable
{
    /// <summary>
    /// How long to wait between connecting and sending the first line. The client misses any result that is published
    /// before its subscription reaches the broker. ZeroMQ does not confirm subscriptions, so the client waits for a
    /// fixed time.
    /// </summary>
    private static readonly TimeSpan SubscriptionPropagationDelay = TimeSpan.FromMilliseconds(300);

    /// <summary>How long to wait for chat lines after the input has ended and nothing else is outstanding.</summary>
    private static readonly TimeSpan BroadcastDrainTimeout = TimeSpan.FromSeconds(1);

    /// <summary>
    /// How long to wait for an acknowledgment after the input has ended. This allows for a broker restart.
    /// </summary>
    private static readonly TimeSpan FinalAckTimeout = TimeSpan.FromSeconds(10);

    private readonly ZmqEventLoop _loop;
    private readonly ClientConsole _console;
    private readonly Action<string> _log;
    private readonly ZmqConnection _subscriberConnection;
    private readonly ZmqConnection _requestConnection;
    private readonly BackgroundLineReader _inputReader;
    private readonly PendingResults _pendingResults = new();
    private readonly TimeSpan _resultTimeout;
    private byte[]? _unacknowledgedLine;
    private Instant? _connectedSinceAtLastSend;
    private long _requestNumber;
    private long _observedInputLineCount;
    private Instant _lastActivityAt;
    private bool _hasInputEnded;

    /// <summary>Starts connecting to a broker in the background. The broker does not have to be running yet.</summary>
    /// <param name="inputEndpoint">The broker's client_inputs endpoint.</param>
    /// <param name="outputEndpoint">The broker's client_outputs endpoint.</param>
    /// <param name="resultTimeout">How long to wait for each missing result after the input has ended.</param>
    public BrokerClient(
        string inputEndpoint,
        string outputEndpoint,
        TextReader input,
        ClientConsole console,
        Action<string> log,
        TimeProvider time,
        TimeSpan resultTimeout
    )
    {
        (_console, _log) = (console, log);
        _resultTimeout = resultTimeout;
        _loop = new ZmqEventLoop(time);
        _subscriberConnection = new ZmqConnection(_loop, outputEndpoint, CreateSubscriberSocket, HandleBroadcast, Log);
        _requestConnection = new ZmqConnection(_loop, inputEndpoint, CreateRequestSocket, HandleAcknowledgment, Log);
        _inputReader = new BackgroundLineReader(input, _loop.Wake);
    }

    public bool IsStopRequested { get; private set; }

    /// <summary>Whether an input line was too long to send, or was never acknowledged.</summary>
    public bool HasUndeliveredLines { get; private set; }

    /// <summary>Whether a request that the client has sent has no result.</summary>
    public bool HasMissingResults => _pendingResults.Count > 0;

    private Instant ExitDeadline => _hasInputEnded ? _lastActivityAt + ExitDelay : Instant.DistantFuture;

    private TimeSpan ExitDelay
    {
        get
        {
            if (_unacknowledgedLine is not null || !_inputReader.IsQueueEmpty)
            {
                return FinalAckTimeout;
            }

            return HasMissingResults ? _resultTimeout : BroadcastDrainTimeout;
        }
    }

    /// <summary>
    /// The time at which the next line may be sent. The value is <see cref="Instant.DistantFuture"/> while the socket's
    /// send queue is full. The socket itself wakes the event loop when the queue has space again.
    /// </summary>
    private Instant NextSendTime =>
        (_unacknowledgedLine is null && _inputReader.IsQueueEmpty) || _requestConnection.PollSource.IsWaitingToSend
            ? Instant.DistantFuture
            : GetEarliestSendTime() ?? Instant.DistantFuture;

    /// <summary>
    /// Runs until <see cref="Stop"/> is called or the input ends. After the input ends, the client waits a limited time
    /// for outstanding acknowledgments and results.
    /// </summary>
    public void Run()
    {
        _console.ShowPrompt();
        _loop.Run(Step, () =>
            Instant.Min(
                Instant.Min(_subscriberConnection.NextDeadline, _requestConnection.NextDeadline),
                Instant.Min(ExitDeadline, NextSendTime)
            )
        );
        _console.ClearPrompt();
    }

    /// <summary>Requests that the client stop. This method is thread-safe.</summary>
    public void Stop()
    {
        IsStopRequested = true;
        _loop.Stop();
    }

    public void Dispose()
    {
        _requestConnection.Dispose();
        _subscriberConnection.Dispose();
        _loop.Dispose();
    }

    private ZmqSocket CreateSubscriberSocket()
    {
        var socket = new ZmqSocket(_loop.Context, ZmqSocketType.Subscriber);
        socket.Subscribe([]);
        return socket;
    }

    private ZmqSocket CreateRequestSocket()
    {
        var socket = new ZmqSocket(_loop.Context, ZmqSocketType.Dealer);
        // Discard queued messages when the connection breaks. This class resends the pending line itself.
        socket.SetOption(ZmqSocketOption.Immediate, 1);
        return socket;
    }

    /// <summary>
    /// Returns the earliest time at which a line may be sent or resent. Returns null while the client waits for a
    /// connection or an acknowledgment.
    /// </summary>
    private Instant? GetEarliestSendTime() =>
        _requestConnection.ConnectedSince is { } connectedSince && connectedSince != _connectedSinceAtLastSend
            ? _subscriberConnection.ConnectedSince + SubscriptionPropagationDelay
            : null;

    private void Step()
    {
        _subscriberConnection.Tick();
        _requestConnection.Tick();
        _requestConnection.PollSource.IsWaitingToSend = false;
        if (_inputReader.TotalLinesRead != _observedInputLineCount)
        {
            _observedInputLineCount = _inputReader.TotalLinesRead;
            _console.OnLineEntered();
            _console.ShowPrompt();
        }

        if (GetEarliestSendTime() <= _loop.Now && (_unacknowledgedLine ??= DequeueNextLine()) is { } line)
        {
            // If the socket is full, the send is retried when it becomes writable.
            var isSent = _requestConnection.PollSource.Socket.TrySend([
                MessageText.Encode($"{_requestNumber}"),
                [],
                line,
            ]);
            _requestConnection.PollSource.IsWaitingToSend = !isSent;
            _connectedSinceAtLastSend = isSent ? _requestConnection.ConnectedSince : null;
            _lastActivityAt = _loop.Now;
        }

        if (_inputReader.HasInputEnded && !_hasInputEnded)
        {
            (_hasInputEnded, _lastActivityAt) = (true, _loop.Now);
        }

        if (_loop.Now >= ExitDeadline)
        {
            ReportOutstandingWork();
            _loop.Stop();
        }
    }

    private void ReportOutstandingWork()
    {
        if (_unacknowledgedLine is not null || !_inputReader.IsQueueEmpty)
        {
            HasUndeliveredLines = true;
            Log(
                "Some input lines were not acknowledged by the broker within "
                    + $"{FinalAckTimeout.TotalSeconds} s, so they may not have been delivered. Check that the "
                    + "broker is running."
            );
        }
        else if (HasMissingResults)
        {
            Log(
                $"No result arrived within {_resultTimeout.TotalSeconds} s for {_pendingResults.Count} of the "
                    + "requests. Check that the workers are running, or raise --timeout."
            );
        }
    }

    private byte[]? DequeueNextLine()
    {
        while (_inputReader.TryDequeue(out var text))
        {
            var bytes = MessageText.Encode(text);
            if (bytes.Length is > 0 and <= ZmqLimits.MaxFrameBytes)
            {
                _requestNumber++;
                _pendingResults.AddIfRequest(text);
                return bytes;
            }

            if (bytes.Length > 0)
            {
                HasUndeliveredLines = true;
                Log(
                    $"An input line of {bytes.Length} bytes was not sent because it exceeds the limit of "
                        + $"{ZmqLimits.MaxFrameBytes} bytes."
                );
            }
        }

        return null;
    }

    /// <summary>Treats any reply with the current request ID as an acknowledgment, and ignores older replies.</summary>
    private void HandleAcknowledgment(byte[][] message)
    {
        if (
            message is [var number, [], _, ..]
            && number.AsSpan().SequenceEqual(MessageText.Encode($"{_requestNumber}"))
        )
        {
            (_unacknowledgedLine, _connectedSinceAtLastSend, _lastActivityAt) = (null, null, _loop.Now);
        }
    }

    private void HandleBroadcast(byte[][] message)
    {
        if (message is [var frame] && MessageText.TryDecode(frame) is { } text)
        {
            _console.WriteLine(MessageText.SanitizeForConsole(text));
            if (_pendingResults.TryComplete(text))
            {
                _lastActivityAt = _loop.Now;
            }
        }
    }

    private void Log(string line)
    {
        _console.ClearPrompt();
        _log(line);
        _console.ShowPrompt();
    }
}
