using Ordo.Primitives;
using Ordo.Workers.Core.Broker;

namespace Ordo.Workers.ZeroMq;

/// <summary>
/// A worker of a broker. It handles one request at a time, and only while its response can be delivered.
/// </summary>
internal sealed class BrokerWorker : IDisposable
{
    private readonly RequestKeyword _handledRequestKeyword;
    private readonly Action<string> _log;
    private readonly ZmqEventLoop _loop;
    private readonly ZmqConnection _requestConnection;
    private readonly ZmqConnection _responseConnection;
    private byte[]? _pendingResponse;
    private bool _isBrokerSubscribed;
    private bool _isConnectedToBroker;
    private volatile bool _isStopRequested;

    /// <summary>Connects to a broker, or waits for one.</summary>
    /// <param name="inputEndpoint">The endpoint that gives requests.</param>
    /// <param name="outputEndpoint">The endpoint that takes answers.</param>
    public BrokerWorker(
        string inputEndpoint,
        string outputEndpoint,
        RequestKeyword keyword,
        Action<string> log,
        TimeProvider time
    )
    {
        (_handledRequestKeyword, _log) = (keyword, log);
        _loop = new ZmqEventLoop(time);
        _responseConnection = new ZmqConnection(
            _loop,
            outputEndpoint,
            CreateResponseSocket,
            HandleBrokerSubscriptionChange,
            log
        );
        _requestConnection = new ZmqConnection(_loop, inputEndpoint, CreateRequestSocket, HandleRequest, log);
    }

    /// <summary>Runs until <see cref="Stop"/>.</summary>
    public void Run() =>
        _loop.Run(Step, () => Instant.Min(_requestConnection.NextDeadline, _responseConnection.NextDeadline));

    /// <summary>Ends it soon, also in the middle of a calculation. Any thread may.</summary>
    public void Stop()
    {
        _isStopRequested = true;
        _loop.Stop();
    }

    public void Dispose()
    {
        _requestConnection.Dispose();
        _responseConnection.Dispose();
        _loop.Dispose();
    }

    private ZmqSocket CreateRequestSocket()
    {
        var socket = new ZmqSocket(_loop.Context, ZmqSocketType.Subscriber);
        socket.Subscribe(_handledRequestKeyword.Bytes);
        return socket;
    }

    private ZmqSocket CreateResponseSocket()
    {
        var socket = new ZmqSocket(_loop.Context, ZmqSocketType.XPublisher);
        socket.SetOption(ZmqSocketOption.Immediate, 1); // Who subscribed is forgotten with its connection, and named anew with the next.
        socket.SetOption(ZmqSocketOption.Linger, ZmqLimits.LingerMs);
        _isBrokerSubscribed = false;
        return socket;
    }

    private void Step()
    {
        _requestConnection.Tick();
        _responseConnection.Tick();
        PublishPendingResponse();
        var wasReady = _isConnectedToBroker;
        _isConnectedToBroker = _isBrokerSubscribed && _requestConnection.ConnectedSince is not null;
        if (_isConnectedToBroker && !wasReady)
        {
            _log("connected to the broker.");
        }
    }

    private void HandleRequest(byte[][] message)
    {
        if (
            message is [var line]
            && WorkerRequestHandler.Handle(line, _handledRequestKeyword, () => _isStopRequested) is { } response
        )
        {
            _pendingResponse = MessageText.Encode(response);
            while (_responseConnection.PollSource.Socket.TryReceive() is { } subscription)
            {
                HandleBrokerSubscriptionChange(subscription); // It took a while: perhaps nobody hears the answer any more.
            }

            PublishPendingResponse();
        }
    }

    /// <summary>What a subscriber wants begins with 1, and with 0 when it wants it no more.</summary>
    private void HandleBrokerSubscriptionChange(byte[][] message) => _isBrokerSubscribed = message is [[1, ..], ..];

    /// <summary>Publishes the answer once somebody hears it; until then requests wait at their socket.</summary>
    private void PublishPendingResponse()
    {
        if (_isBrokerSubscribed && _pendingResponse is not null)
        {
            _responseConnection.PollSource.Socket.TrySend(_pendingResponse);
            _pendingResponse = null;
        }

        _requestConnection.PollSource.IsReceivePaused = !_isBrokerSubscribed;
    }
}
