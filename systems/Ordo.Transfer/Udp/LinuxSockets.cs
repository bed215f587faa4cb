using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Ordo.Transfer.Udp;

/// <summary>Bindings for batched UDP I/O on 64-bit Linux. See sendmmsg(2), recvmmsg(2) and udp(7).</summary>
internal static unsafe partial class LinuxSockets
{
    /// <summary>AF_INET, the address family of IPv4.</summary>
    public const ushort AfInet = 2;

    /// <summary>AF_INET6, the address family of IPv6.</summary>
    public const ushort AfInet6 = 10;

    /// <summary>SOL_UDP, the level of UDP socket options.</summary>
    public const int SolUdp = 17;

    /// <summary>UDP_SEGMENT, which makes the kernel or network card split a message into datagrams.</summary>
    public const int UdpSegmentOption = 103;

    /// <summary>UDP_GRO, which combines received datagrams of the same size and sender into one message.</summary>
    public const int UdpGroOption = 104;

    /// <summary>IPPROTO_IPV6, the level of IPv6 socket options.</summary>
    public const int IpProtoIpv6 = 41;

    /// <summary>IPV6_MTU_DISCOVER, the socket option that controls path MTU discovery.</summary>
    public const int Ipv6MtuDiscover = 23;

    /// <summary>IPV6_PMTUDISC_DO, which rejects oversized datagrams instead of fragmenting them.</summary>
    public const int Ipv6PmtuDiscDo = 2;

    /// <summary>POLLIN, the poll event for a descriptor that has data to read.</summary>
    public const short PollIn = 1;

    /// <summary>POLLOUT, the poll event for a descriptor that can be written without blocking.</summary>
    public const short PollOut = 4;

    /// <summary>EINTR, returned if a signal interrupted the system call.</summary>
    public const int InterruptedErrno = 4;

    /// <summary>EIO, returned if the network card does not support segmentation offload.</summary>
    public const int IoErrno = 5;

    /// <summary>EAGAIN, returned if a nonblocking call would have to wait.</summary>
    public const int WouldBlockErrno = 11;

    /// <summary>EINVAL, returned if the kernel rejects segmentation offload.</summary>
    public const int InvalidArgumentErrno = 22;

    /// <summary>MSG_DONTWAIT, which makes a send or receive call nonblocking.</summary>
    public const int MsgDontWait = 0x40;

    /// <summary>EFD_CLOEXEC and EFD_NONBLOCK, which create a nonblocking eventfd that is closed on exec.</summary>
    public const int EventFdFlags = 0x80000 | 0x800;

    /// <summary>Sends messages.</summary>
    /// <returns>The number of messages sent, or -1 if the first one failed.</returns>
    [LibraryImport("libc", EntryPoint = "sendmmsg", SetLastError = true)]
    public static partial int SendMessages(int socket, MessageHeader* messages, uint count, int flags);

    /// <summary>Receives messages.</summary>
    /// <returns>The number of messages received, or -1 on error.</returns>
    [LibraryImport("libc", EntryPoint = "recvmmsg", SetLastError = true)]
    public static partial int ReceiveMessages(
        int socket,
        MessageHeader* messages,
        uint count,
        int flags,
        TimeSpec* timeout
    );

    [LibraryImport("libc", EntryPoint = "ppoll", SetLastError = true)]
    public static partial int Poll(PollFd* entries, nuint count, TimeSpec* timeout, void* signals);

    [LibraryImport("libc", EntryPoint = "setsockopt", SetLastError = true)]
    public static partial int SetSocketOption(int socket, int level, int name, int* value, uint size);

    [LibraryImport("libc", EntryPoint = "eventfd", SetLastError = true)]
    public static partial SafeFileHandle CreateEventFd(uint value, int flags);

    /// <summary>Adds to an eventfd counter, which wakes a polling thread.</summary>
    [LibraryImport("libc", EntryPoint = "write", SetLastError = true)]
    public static partial nint WriteEventFd(SafeFileHandle descriptor, ulong* value, nuint size);

    /// <summary>Reads and resets an eventfd counter.</summary>
    [LibraryImport("libc", EntryPoint = "read", SetLastError = true)]
    public static partial nint ReadEventFd(SafeFileHandle descriptor, ulong* value, nuint size);

    /// <summary>The C type struct pollfd, which names a descriptor and the events to wait for.</summary>
    [StructLayout(LayoutKind.Sequential)]
    public struct PollFd
    {
        public int Descriptor;
        public short Events;
        public short ReturnedEvents;
    }

    /// <summary>The C type struct timespec, which holds a timeout.</summary>
    [StructLayout(LayoutKind.Sequential)]
    public struct TimeSpec
    {
        public long Seconds;
        public long Nanoseconds;
    }

    /// <summary>The C type struct iovec, which holds the address and size of a buffer.</summary>
    [StructLayout(LayoutKind.Sequential)]
    public struct IoVector
    {
        public byte* Base;
        public nuint Size;
    }

    /// <summary>
    /// The C type struct mmsghdr, which describes one message of a batch. The fields of its nested struct msghdr are
    /// declared inline.
    /// </summary>
    [StructLayout(LayoutKind.Sequential)]
    public struct MessageHeader
    {
        public byte* Address;
        public uint AddressSize;
        public IoVector* IoVectors;
        public nuint IoVectorCount;
        public byte* Control;
        public nuint ControlSize;
        public int Flags;
        private readonly uint _headerPadding;
        public uint TransferredBytes;
        private readonly uint _messagePadding;
    }

    /// <summary>A control message. It consists of the C type struct cmsghdr and an integer payload.</summary>
    [StructLayout(LayoutKind.Sequential)]
    public struct ControlMessage
    {
        public nuint Size;
        public int Level;
        public int Type;
        public int Value;
        private readonly int _padding;

        /// <summary>The length of a control message (CMSG_LEN) with the 2-byte payload of UDP_SEGMENT.</summary>
        public static nuint LengthWithUInt16Payload => (nuint)(sizeof(nuint) + (2 * sizeof(int)) + sizeof(ushort));
    }
}
