using System.Runtime.InteropServices;

namespace Ordo.Systems.Labs.Broker.ZeroMq;

/// <summary>The Unix layout of <c>zmq_pollitem_t</c>. On Windows, the descriptor has a different size.</summary>
[StructLayout(LayoutKind.Sequential)]
internal struct ZmqPollItem
{
    /// <summary>ZMQ_POLLIN, which means that a message can be received without blocking.</summary>
    public const short PollIn = 1;

    /// <summary>ZMQ_POLLOUT, which means that a message can be sent without blocking.</summary>
    public const short PollOut = 2;

    public nint Socket;

    /// <summary>Unused, but required for the native layout.</summary>
    public int FileDescriptor;

    public short RequestedEvents;

    public short ReturnedEvents;
}
