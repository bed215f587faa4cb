using Ordo.Primitives;
using Ordo.Workers.Core.Broker;

namespace Ordo.Workers.ZeroMq;

/// <summary>
/// A client: sends each typed line once the one before is acknowledged, and shows what comes meanwhile.
/// </summary>
/// <remarks>
/// It speaks as a REQ socket does that numbers its requests (ZMQ_REQ_CORRELATE). A line whose connection broke is sent
/// again over the next one, so it may be shown twice; one that is only slow is not.
/// </remarks>
internal sealed class BrokerClient : IDisposable
{
    /// <summary>How long a subscription may take to arrive. ZeroMQ does not confirm it.</summary>
    private static readonly TimeSpan SubscriptionPropagationDelay = TimeSpan.FromMilliseconds(300);

    /// <summary>How long texts may still come after the input's end and the last acknowledgement.</summary>
    private static readonly TimeSpan BroadcastDrainTimeout = TimeSpan.FromSeconds(1);

    /// <summary>
    /// How long a silent broker is waited for after the input's end: a restart takes a second or two.
    /// </summary>
    private static readonly TimeSpan FinalAckTimeout = TimeSpan.FromSeconds(10);

    private readonly ZmqEventLoop _loop;
    private readonly ClientConsole _console;
    private readonly Action<string> _log;
    private readonly ZmqConnection _subscriberConnection;
    private readonly ZmqConnection _requestConnection;
    private readonly BackgroundLineReader _inputReader;
    private byte[]? _unacknowledgedLine; // What is not acknowledged yet.
    private Instant? _connectedSinceAtLastSend;
    private long _requestNumber;
    private long _observedInputLineCount;
    private Instant _lastActivityAt;
    private bool _hasInputEnded;

    /// <summary>Connects to a broker, or waits for one.</summary>
    /// <param name="inputEndpoint">The endpoint that takes lines.</param>
    /// <param name="outputEndpoint">The endpoint that publishes texts.</param>
    public BrokerClient(
        string inputEndpoint,
        string outputEndpoint,
        TextReader input,
        ClientConsole console,
        Action<string> log,
        TimeProvider time
    )
    {
        (_console, _log) = (console, log);
        _loop = new ZmqEventLoop(time);
        _subscriberConnection = new ZmqConnection(_loop, outputEndpoint, CreateSubscriberSocket, HandleBroadcast, Log);
        _requestConnection = new ZmqConnection(_loop, inputEndpoint, CreateRequestSocket, HandleAcknowledgment, Log);
        _inputReader = new BackgroundLineReader(input, _loop.Wake);
    }

    /// <summary>Whether it was ended by <see cref="Stop"/>.</summary>
    public bool IsStopRequested { get; private set; }

    /// <summary>Whether something that was typed was not sent, or not acknowledged.</summary>
    public bool HasUndeliveredLines { get; private set; }

    private Instant ExitDeadline =>
        _hasInputEnded
            ? _lastActivityAt
                + (_unacknowledgedLine is null && _inputReader.IsQueueEmpty ? BroadcastDrainTimeout : FinalAckTimeout)
            : Instant.DistantFuture;

    /// <summary>When what waits is to be sent; never, while its socket is to say when there is room.</summary>
    private Instant NextSendTime =>
        (_unacknowledgedLine is null && _inputReader.IsQueueEmpty) || _requestConnection.PollSource.IsWaitingToSend
            ? Instant.DistantFuture
            : GetEarliestSendTime() ?? Instant.DistantFuture;

    /// <summary>Runs until <see cref="Stop"/>, or until the input has ended and all is said.</summary>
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

    /// <summary>Ends it soon. Any thread may.</summary>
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
        socket.SetOption(ZmqSocketOption.Immediate, 1); // What a broken connection took along is known, and sent again.
        return socket;
    }

    /// <summary>
    /// When the next line may be sent, or the last one again; null while a connection or an acknowledgement is missing.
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
            // What its socket does not take at once is tried again when there is room.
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
            ReportUnacknowledgedLines();
            _loop.Stop();
        }
    }

    private void ReportUnacknowledgedLines()
    {
        if (_unacknowledgedLine is not null || !_inputReader.IsQueueEmpty)
        {
            HasUndeliveredLines = true;
            Log($"no broker took all lines within {FinalAckTimeout.TotalSeconds} s after the end of the input.");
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
                return bytes;
            }

            if (bytes.Length > 0)
            {
                HasUndeliveredLines = true;
                Log(
                    $"the line has {bytes.Length} bytes, and at most {ZmqLimits.MaxFrameBytes} are taken; it was not sent."
                );
            }
        }

        return null;
    }

    /// <summary>The broker answered, whatever it says; an answer to an earlier line says nothing.</summary>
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
        }
    }

    private void Log(string line)
    {
        _console.ClearPrompt();
        _log(line);
        _console.ShowPrompt();
    }
}
