using System.Buffers.Binary;
using System.Diagnostics;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Ordo.Transfer.Core;
using static Ordo.Transfer.Udp.LinuxSockets;

namespace Ordo.Transfer.Udp;

/// <summary>
/// Sends and receives several messages per system call. If the kernel supports segmentation offload, one message can
/// hold several datagrams that have the same size and the same peer.
/// </summary>
internal sealed unsafe class LinuxBatchingUdpSocket : UdpSocket
{
    private const int MaxMessagesPerBatch = 16;

    /// <summary>
    /// The maximum number of datagrams that are combined into one message for the kernel to split (segmentation
    /// offload). Every kernel with that feature supports this many (UDP_MAX_SEGMENTS).
    /// </summary>
    private const int MaxSegmentsPerMessage = 64;

    private const int MaxDatagramsPerBatch = MaxMessagesPerBatch * MaxSegmentsPerMessage;

    private const int MessageBufferSize = 1 << 16;

    /// <summary>The size of struct sockaddr_in6, rounded up for alignment.</summary>
    private const int AddressBufferSize = 32;

    /// <summary>
    /// How long to wait for space in the kernel's send buffer before dropping the remaining datagrams.
    /// </summary>
    private const int SendBufferWaitMicroseconds = 20_000;

    private readonly int _socketFd;
    private readonly SafeFileHandle _wakeEventFd;
    private readonly ushort _addressFamily;
    private readonly MessageBatch _sendBatch = new();
    private readonly MessageBatch _receiveBatch = new();
    private readonly (int Start, int Size, PeerEndPoint To)[] _queuedDatagrams = new (int, int, PeerEndPoint)[
        MaxDatagramsPerBatch
    ];
    private readonly (int Start, int Size, int MessageIndex)[] _receivedDatagrams = new (int, int, int)[
        MaxDatagramsPerBatch
    ];
    private bool _supportsSegmentationOffload = true;
    private int _queuedDatagramCount;
    private int _queuedBytes;

    public LinuxBatchingUdpSocket(Socket socket)
        : base(socket)
    {
        _socketFd = (int)socket.Handle;
        _addressFamily = LocalEndPoint.AddressFamily == AddressFamily.InterNetwork ? AfInet : AfInet6;
        _wakeEventFd = CreateEventFd(0, EventFdFlags);
        if (_wakeEventFd.IsInvalid)
        {
            var error = Marshal.GetLastPInvokeError();
            Dispose(); // The native buffers are already allocated, and no finalizer would free them.
            throw new SocketException(error);
        }

        // Ask the kernel to combine received datagrams (UDP_GRO). Ignore a failure, because the kernel then simply
        // returns the datagrams one by one.
        var enabled = 1;
        _ = SetSocketOption(_socketFd, SolUdp, UdpGroOption, &enabled, sizeof(int));
    }

    public override void DisableFragmentation()
    {
        base.DisableFragmentation();
        if (_addressFamily == AfInet6)
        {
            var discover = Ipv6PmtuDiscDo;
            _ = SetSocketOption(_socketFd, IpProtoIpv6, Ipv6MtuDiscover, &discover, sizeof(int));
        }
    }

    public override void WaitForDatagrams(long microseconds)
    {
        var entries = stackalloc PollFd[2];
        entries[0] = new PollFd { Descriptor = _socketFd, Events = PollIn };
        entries[1] = new PollFd { Descriptor = (int)_wakeEventFd.DangerousGetHandle(), Events = PollIn };
        if (Poll(entries, 2, microseconds) > 0 && entries[1].ReturnedEvents != 0)
        {
            ulong count;
            _ = ReadEventFd(_wakeEventFd, &count, sizeof(ulong));
        }
    }

    public override void InterruptWait()
    {
        var increment = 1UL;
        _ = WriteEventFd(_wakeEventFd, &increment, sizeof(ulong));
    }

    public override int ReceiveBatch()
    {
        for (var i = 0; i < MaxMessagesPerBatch; i++)
        {
            var header = _receiveBatch.PrepareHeader(i, i * MessageBufferSize, MessageBufferSize);
            header->AddressSize = AddressBufferSize;
            header->ControlSize = (nuint)sizeof(ControlMessage);
        }

        var count = LinuxSockets.ReceiveMessages(
            _socketFd,
            _receiveBatch.MessageHeaders,
            MaxMessagesPerBatch,
            MsgDontWait,
            null
        );
        var datagrams = 0;
        for (var i = 0; i < count; i++)
        {
            datagrams = SplitMessageIntoDatagrams(i, datagrams);
        }

        return datagrams;
    }

    public override ReadOnlySpan<byte> GetReceivedDatagram(int index, out PeerEndPoint from)
    {
        var (start, size, message) = _receivedDatagrams[index];
        from = ReadSocketAddress(new ReadOnlySpan<byte>(_receiveBatch.GetAddress(message), AddressBufferSize));
        return new ReadOnlySpan<byte>(_receiveBatch.DataBuffer + start, size);
    }

    public override Span<byte> ReserveOutgoingDatagram(int size, PeerEndPoint to)
    {
        Debug.Assert(size is > 0 and <= MaxDatagramSize, "The datagram size is out of range.");
        if (
            _queuedDatagramCount == MaxDatagramsPerBatch
            || _queuedBytes + size > MaxMessagesPerBatch * MessageBufferSize
        )
        {
            Flush();
        }

        var start = _queuedBytes;
        _queuedDatagrams[_queuedDatagramCount++] = (start, size, to);
        _queuedBytes += size;
        return new Span<byte>(_sendBatch.DataBuffer + start, size);
    }

    public override void Flush()
    {
        var next = 0;
        while (next < _queuedDatagramCount)
        {
            next = FlushBatch(next);
        }

        (_queuedDatagramCount, _queuedBytes) = (0, 0);
    }

    protected override void Dispose(bool disposing)
    {
        base.Dispose(disposing);
        _wakeEventFd.Dispose();
        _sendBatch.Free();
        _receiveBatch.Free();
    }

    private static int Poll(PollFd* entries, nuint count, long microseconds)
    {
        var timeout = new TimeSpec
        {
            Seconds = microseconds / 1_000_000,
            Nanoseconds = microseconds % 1_000_000 * 1000,
        };
        return LinuxSockets.Poll(entries, count, microseconds < 0 ? null : &timeout, null);
    }

    /// <summary>
    /// Splits a received message into the datagrams that the kernel combined, and adds them to the batch.
    /// </summary>
    /// <param name="count">The number of datagrams already in the batch.</param>
    /// <returns>The total number of datagrams now in the batch.</returns>
    private int SplitMessageIntoDatagrams(int message, int count)
    {
        var header = _receiveBatch.MessageHeaders + message;
        var control = _receiveBatch.GetControlMessage(message);
        var size = (int)header->TransferredBytes;
        var isCoalesced =
            header->ControlSize >= (nuint)(sizeof(ControlMessage) - sizeof(int))
            && control->Level == SolUdp
            && control->Type == UdpGroOption
            && control->Value > 0;
        var segmentSize = isCoalesced ? control->Value : Math.Max(size, 1);
        for (var offset = 0; offset < size && count < MaxDatagramsPerBatch; offset += segmentSize)
        {
            _receivedDatagrams[count++] = (
                (message * MessageBufferSize) + offset,
                Math.Min(segmentSize, size - offset),
                message
            );
        }

        return count;
    }

    /// <summary>Sends one batch of messages.</summary>
    /// <returns>The index of the first queued datagram that is still to be sent.</returns>
    private int FlushBatch(int first)
    {
        Span<int> ends = stackalloc int[MaxMessagesPerBatch];
        var messages = 0;
        for (var next = first; next < _queuedDatagramCount && messages < MaxMessagesPerBatch; messages++)
        {
            ends[messages] = next = CoalesceDatagrams(messages, next);
        }

        var sent = LinuxSockets.SendMessages(_socketFd, _sendBatch.MessageHeaders, (uint)messages, MsgDontWait);
        return sent > 0 ? ends[sent - 1] : HandleSendError(Marshal.GetLastPInvokeError(), first, ends[0]);
    }

    /// <summary>
    /// Handles a failure of the first message in a batch, and returns the index of the next datagram to send.
    /// </summary>
    private int HandleSendError(int error, int first, int end)
    {
        switch (error)
        {
            case InterruptedErrno:
                return first;
            case WouldBlockErrno:
                var entry = new PollFd { Descriptor = _socketFd, Events = PollOut };
                return Poll(&entry, 1, SendBufferWaitMicroseconds) > 0 ? first : _queuedDatagramCount;
            case IoErrno or InvalidArgumentErrno when end - first > 1:
                _supportsSegmentationOffload = false;
                return first;
            default:
                // The message may be too large or blocked by a firewall. Treat it as packet loss.
                return end;
        }
    }

    /// <summary>
    /// Combines consecutive datagrams that have the same size and destination into one message. The last datagram of
    /// the message may be shorter than the others.
    /// </summary>
    /// <returns>The index of the first datagram that was not included.</returns>
    private int CoalesceDatagrams(int message, int first)
    {
        var (start, segmentSize, to) = _queuedDatagrams[first];
        var (end, size) = (first + 1, segmentSize);
        var limit = _supportsSegmentationOffload ? Math.Min(_queuedDatagramCount, first + MaxSegmentsPerMessage) : end;
        while (
            end < limit
            && _queuedDatagrams[end].To == to
            && _queuedDatagrams[end].Size <= segmentSize
            && size + _queuedDatagrams[end].Size <= MaxDatagramSize
        )
        {
            size += _queuedDatagrams[end].Size;
            if (_queuedDatagrams[end++].Size < segmentSize)
            {
                break;
            }
        }

        var header = _sendBatch.PrepareHeader(message, start, size);
        header->AddressSize = WriteSocketAddress(to, new Span<byte>(_sendBatch.GetAddress(message), AddressBufferSize));
        header->ControlSize = 0;
        if (end - first > 1)
        {
            *_sendBatch.GetControlMessage(message) = new ControlMessage
            {
                Size = ControlMessage.LengthWithUInt16Payload,
                Level = SolUdp,
                Type = UdpSegmentOption,
                Value = segmentSize,
            };
            header->ControlSize = (nuint)sizeof(ControlMessage);
        }

        return end;
    }

    private uint WriteSocketAddress(PeerEndPoint to, Span<byte> address)
    {
        address.Clear();
        BinaryPrimitives.WriteUInt16LittleEndian(address, _addressFamily);
        BinaryPrimitives.WriteUInt16BigEndian(address[2..], to.Port);
        if (_addressFamily == AfInet)
        {
            BinaryPrimitives.WriteUInt32BigEndian(address[4..], (uint)to.Address);
            return 16;
        }

        BinaryPrimitives.WriteUInt128BigEndian(address[8..], to.Address);
        MemoryMarshal.Write(address[24..], to.ScopeId);
        return 28;
    }

    private PeerEndPoint ReadSocketAddress(ReadOnlySpan<byte> address)
    {
        var port = BinaryPrimitives.ReadUInt16BigEndian(address[2..]);
        return _addressFamily == AfInet
            ? PeerEndPointConversions.FromIPv4(BinaryPrimitives.ReadUInt32BigEndian(address[4..]), port)
            : new PeerEndPoint(
                BinaryPrimitives.ReadUInt128BigEndian(address[8..]),
                port,
                MemoryMarshal.Read<uint>(address[24..])
            );
    }

    /// <summary>
    /// The buffers for one system call. The message headers point to these buffers, so the buffers are kept in native
    /// memory, which the garbage collector cannot move.
    /// </summary>
    private sealed class MessageBatch
    {
        private readonly byte* _memory = (byte*)
            NativeMemory.AllocZeroed(
                (nuint)(
                    (
                        sizeof(MessageHeader)
                        + sizeof(IoVector)
                        + sizeof(ControlMessage)
                        + AddressBufferSize
                        + MessageBufferSize
                    ) * MaxMessagesPerBatch
                )
            );
        private readonly IoVector* _ioVectors;
        private readonly ControlMessage* _controlMessages;
        private readonly byte* _addresses;

        public MessageBatch()
        {
            _ioVectors = (IoVector*)(MessageHeaders + MaxMessagesPerBatch);
            _controlMessages = (ControlMessage*)(_ioVectors + MaxMessagesPerBatch);
            _addresses = (byte*)(_controlMessages + MaxMessagesPerBatch);
            DataBuffer = _addresses + (AddressBufferSize * MaxMessagesPerBatch);
        }

        public MessageHeader* MessageHeaders => (MessageHeader*)_memory;

        /// <summary>The bytes of all messages.</summary>
        public byte* DataBuffer { get; }

        public ControlMessage* GetControlMessage(int index) => _controlMessages + index;

        public byte* GetAddress(int index) => _addresses + (index * AddressBufferSize);

        /// <summary>
        /// Initializes the header of one message, so that it points to the message's data, address and control buffers.
        /// </summary>
        public MessageHeader* PrepareHeader(int index, int start, int size)
        {
            _ioVectors[index] = new IoVector { Base = DataBuffer + start, Size = (nuint)size };
            MessageHeaders[index] = new MessageHeader
            {
                Address = GetAddress(index),
                IoVectors = _ioVectors + index,
                IoVectorCount = 1,
                Control = (byte*)GetControlMessage(index),
            };
            return MessageHeaders + index;
        }

        public void Free() => NativeMemory.Free(_memory);
    }
}
