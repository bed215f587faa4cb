using System.Runtime.InteropServices;

namespace Ordo.Workers.ZeroMq;

/// <summary>
/// A socket that is waited for (<c>zmq_pollitem_t</c>, where a descriptor is an int: everywhere but on Windows).
/// </summary>
[StructLayout(LayoutKind.Sequential)]
internal struct ZmqPollItem
{
    /// <summary>Something can be received.</summary>
    public const short PollIn = 1;

    /// <summary>Something can be sent.</summary>
    public const short PollOut = 2;

    public nint Socket;

    /// <summary>A descriptor, of which none is used here.</summary>
    public int FileDescriptor;

    public short RequestedEvents;

    public short ReturnedEvents;
}
