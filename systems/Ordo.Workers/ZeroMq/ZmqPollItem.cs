using System.Runtime.InteropServices;

namespace Ordo.Workers.ZeroMq;

/// <summary>The Unix layout of <c>zmq_pollitem_t</c>. On Windows, the descriptor has a different size.</summary>
[StructLayout(LayoutKind.Sequential)]
internal struct ZmqPollItem
{
    /// <summary>Something can be received.</summary>
    public const short PollIn = 1;

    /// <summary>Something can be sent.</summary>
    public const short PollOut = 2;

    public nint Socket;

    /// <summary>Unused, but required for the native layout.</summary>
    public int FileDescriptor;

    public short RequestedEvents;

    public short ReturnedEvents;
}
