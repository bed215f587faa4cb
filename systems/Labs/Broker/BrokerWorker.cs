using Ordo.Primitives;
using Ordo.Systems.Labs.Broker.Core;
using Ordo.Systems.Labs.Broker.ZeroMq;
using Ordo.Systems.Shared.Hosting;

namespace Ordo.Systems.Labs.Broker;

/// <summary>
/// Handles requests from a broker one at a time, and publishes the responses. The worker pauses while the broker is not
/// subscribed, because ZeroMQ would drop the responses.
/// </summary>
internal sealed class BrokerWorker : IDisposable
{
    private readonly RequestKeyword _handledRequestKeyword;
    private readonly Action<string> _log;
    private readonly RejectionLog _rejections;
    private readonly ZmqEventLoop _loop;
    private readonly ZmqConnection _requestConnection;
    private readonly ZmqConnection _responseConnection;
    private byte[]? _pendingResponse;
    private bool _isBrokerSubscribed;
    private bool _isConnectedToBroker;

    /// <summary>Starts connecting to a broker in the background. The broker does not have to be running yet.</summary>
    /// <param name="inputEndpoint">The broker's worker_inputs endpoint.</param>
    /// <param name="outputEndpoint">The broker's worker_outputs endpoint.</param>
    public BrokerWorker(
        string inputEndpoint,
        string outputEndpoint,
        RequestKeyword keyword,
        Action<string> log,
        TimeProvider time
    )
    {
        (_handledRequestKeyword, _log) = (keyword, log);
        _rejections = new RejectionLog(log, time);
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

    /// <summary>Requests that the worker stop. This method is thread-safe.</summary>
    public void Stop() => _loop.Stop();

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
        // The Immediate option makes the socket report a broken connection as an unsubscribe. The worker then keeps its
        // response until the broker has subscribed again.
        socket.SetOption(ZmqSocketOption.Immediate, 1);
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
            _log("Worker connected to the broker.");
        }
    }

    private void HandleRequest(byte[][] message)
    {
        if (message is [var line] && WorkerRequestHandler.Handle(line, _handledRequestKeyword) is { } response)
        {
            _pendingResponse = MessageText.Encode(response);
            while (_responseConnection.PollSource.Socket.TryReceive() is { } subscription)
            {
                // Process subscription changes before publishing. If the broker disconnected during the calculation, a
                // response that is published now would be lost.
                HandleBrokerSubscriptionChange(subscription);
            }

            PublishPendingResponse();
        }
        else
        {
            _rejections.Report(
                $"Ignored the request {MessageText.FormatAsPythonBytes(message[0])}.",
                "Use 'isprime N' or 'gcd A B', with whole numbers."
            );
        }
    }

    /// <summary>Handles an XPUB notification, whose first byte is 1 for subscribe and 0 for unsubscribe.</summary>
    private void HandleBrokerSubscriptionChange(byte[][] message) => _isBrokerSubscribed = message is [[1, ..], ..];

    /// <summary>
    /// Publishes the pending response if the broker is subscribed. While the broker is not subscribed, the worker stops
    /// reading requests.
    /// </summary>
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
