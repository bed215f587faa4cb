using Ordo.Workers.Core.Broker;
using Ordo.Workers.ZeroMq;

namespace Ordo.Workers.Benchmarks;

/// <summary>
/// The least that can answer a line, a REP socket and a thread: the measure of what libzmq itself can do.
/// </summary>
internal sealed class BaselineReplyServer : IDisposable
{
    private static readonly byte[] AcknowledgmentBytes = MessageText.Encode(MessageText.Acknowledgment);

    private readonly ZmqContext _context = new();
    private readonly Thread _replyLoopThread;

    /// <summary>Starts it on a free port of this machine.</summary>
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

    /// <summary>Where it listens.</summary>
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

    /// <summary>Answers until an empty message comes.</summary>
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

            socket.SetOption(ZmqSocketOption.Linger, ZmqLimits.LingerMs); // The last acknowledgement is still on its way.
        }
    }
}
