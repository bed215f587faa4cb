using Ordo.Workers.Core.Broker;
using Ordo.Workers.ZeroMq;

namespace Ordo.Workers.Benchmarks;

/// <summary>A minimal server with one REP socket and one thread, used to measure libzmq alone.</summary>
internal sealed class BaselineReplyServer : IDisposable
{
    private static readonly byte[] AcknowledgmentBytes = MessageText.Encode(MessageText.Acknowledgment);

    private readonly ZmqContext _context = new();
    private readonly Thread _replyLoopThread;

    /// <summary>Starts the server on a free loopback port.</summary>
    public BaselineReplyServer()
    {
        var socket = new ZmqSocket(_context, ZmqSocketType.Reply);
        socket.Bind("tcp://127.0.0.1:*");
        Endpoint = socket.GetBoundEndpoint();
        _replyLoopThread = new Thread(() => RunReplyLoop(socket))
        {
            IsBackground = true,
            Name = "baseline reply server",
        };
        _replyLoopThread.Start();
    }

    public string Endpoint { get; }

    /// <inheritdoc/>
    public void Dispose()
    {
        using (var stopSocket = new ZmqSocket(_context, ZmqSocketType.Request))
        {
            stopSocket.Connect(Endpoint);
            stopSocket.Send([]);
            stopSocket.Receive();
        }

        _replyLoopThread.Join();
        _context.Dispose();
    }

    /// <summary>Acknowledges messages until it receives an empty one.</summary>
    private static void RunReplyLoop(ZmqSocket socket)
    {
        using (socket)
        {
            bool isLast;
            do
            {
                isLast = socket.Receive() is [[]];
                socket.Send(AcknowledgmentBytes);
            } while (!isLast);

            // The last acknowledgment may still be queued when the socket closes. The linger time lets libzmq send that
            // acknowledgment instead of discarding it.
            socket.SetOption(ZmqSocketOption.Linger, ZmqLimits.LingerMs);
        }
    }
}
