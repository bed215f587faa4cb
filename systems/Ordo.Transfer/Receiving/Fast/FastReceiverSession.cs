using System.Collections.Concurrent;
using Ordo.Primitives;
using Ordo.Transfer.Core.Records;
using Ordo.Transfer.Core.Stream;
using Ordo.Transfer.Core.Wire;
using Ordo.Transfer.Keys;
using Ordo.Transfer.Storage;
using Ordo.Transfer.Udp;

namespace Ordo.Transfer.Receiving.Fast;

/// <summary>One sender's session: the machine, the stream, and the thread that makes files of it.</summary>
/// <remarks>
/// It begins with the first piece, which only somebody sends who has heard the answer to his greeting.
/// </remarks>
internal sealed class FastReceiverSession : IDisposable
{
    /// <summary>No sender comes so far; what is added to a number below it stays a number.</summary>
    private const ulong MaxPacketNumber = 1UL << 62;

    /// <summary>
    /// Replies that the sender has not taken: our senders offer 64 files ahead, and get one or two for each.
    /// </summary>
    private const int MaxUnackedReplies = 1024;

    private readonly UdpSocket _udpSocket;
    private readonly PartialFileLocks _partialFileLocks;
    private readonly DatagramCipher _inboundCipher;
    private readonly DatagramCipher _outboundCipher;
    private readonly StreamReceiver _streamReceiver;
    private readonly ConcurrentQueue<FileReply> _outgoingReplies = new();
    private readonly SemaphoreSlim _unackedReplySemaphore = new(MaxUnackedReplies);
    private readonly ByteWriter _ackPayload = new();
    private readonly StreamRingBuffer _streamBuffer;
    private readonly IncomingFileWorker _fileWorker;
    private readonly Thread _fileWorkerThread;
    private volatile bool _isClosed;
    private long _consumedOffsetAtLastWake;
    private long _ackedReplyCount;

    /// <summary>Begins a session, with its thread.</summary>
    public FastReceiverSession(
        UdpSocket port,
        Inbox inbox,
        PartialFileLocks partialLocks,
        IReceiverReporter reporter,
        FastSessionParameters parameters,
        Instant now
    )
    {
        (_udpSocket, _partialFileLocks, Parameters) = (port, partialLocks, parameters);
        _inboundCipher = DatagramCipher.ForSender(
            parameters.EncryptionKey,
            parameters.SenderNonce,
            parameters.ReceiverNonce
        );
        _outboundCipher = DatagramCipher.ForReceiver(
            parameters.EncryptionKey,
            parameters.SenderNonce,
            parameters.ReceiverNonce
        );
        _streamReceiver = new StreamReceiver(parameters.ReceiveWindow, now);
        _streamBuffer = new StreamRingBuffer(parameters.ReceiveWindow);
        _fileWorker = new IncomingFileWorker(
            parameters.SenderEndPoint,
            _streamBuffer,
            inbox,
            partialLocks,
            reporter,
            EnqueueReply
        )
        {
            OnStreamConsumed = OnStreamConsumed,
        };
        _fileWorkerThread = new Thread(_fileWorker.Run) { Name = "incoming files", IsBackground = true };
        _fileWorkerThread.Start();
    }

    public FastSessionParameters Parameters { get; }

    /// <summary>When the sender was last heard of.</summary>
    public Instant LastReceivedAt => _streamReceiver.LastReceivedAt;

    /// <summary>Whether all is done and the sender knows it, or the session makes no sense any more.</summary>
    public bool CanClose =>
        _fileWorker.IsFaulted
        || (HasProcessedEndOfSession && _outgoingReplies.IsEmpty && _streamReceiver.AreAllRepliesAcked);

    public Instant NextAckAt => _streamReceiver.NextAckAt;

    /// <summary>Whether everything is done on this side.</summary>
    public bool HasProcessedEndOfSession { get; private set; }

    public void HandleDatagram(ReadOnlySpan<byte> datagram, DatagramHeader header, Span<byte> buffer, Instant now)
    {
        if (
            header.PacketNumber > MaxPacketNumber
            || !_inboundCipher.TryDecrypt(
                datagram,
                DatagramHeader.EncodedSize,
                header.PacketNumber,
                buffer,
                out var body
            )
            || !DataFrame.TryRead(body, out var frame, out var data)
        )
        {
            return;
        }

        if (_streamReceiver.HandlePacket((long)header.PacketNumber, frame, data.Length, now, out var duplicateBytes))
        {
            _streamBuffer.CopyFrom(frame.StreamOffset + duplicateBytes, data[duplicateBytes..]);
        }
    }

    /// <summary>Whether a datagram is the sender's farewell.</summary>
    public bool IsValidCloseDatagram(ReadOnlySpan<byte> datagram, DatagramHeader header, Span<byte> buffer) =>
        _inboundCipher.TryDecrypt(datagram, DatagramHeader.EncodedSize, header.PacketNumber, buffer, out var body)
        && body.IsEmpty;

    /// <summary>Does what has gathered: gives the thread what has come, sends what is due.</summary>
    public void SyncFileWorkerAndSendDueAck(Instant now)
    {
        if (_streamBuffer.EndOffset < _streamReceiver.ContiguousOffset)
        {
            _streamBuffer.AdvanceEnd(_streamReceiver.ContiguousOffset);
        }

        _streamReceiver.MarkConsumed(_streamBuffer.StartOffset, now);
        if (_streamReceiver.AckedReplyCount > _ackedReplyCount)
        {
            _unackedReplySemaphore.Release((int)(_streamReceiver.AckedReplyCount - _ackedReplyCount));
            _ackedReplyCount = _streamReceiver.AckedReplyCount;
        }

        while (_outgoingReplies.TryDequeue(out var reply))
        {
            HasProcessedEndOfSession |= reply.Kind == FileReplyKind.SessionEnded;
            _streamReceiver.EnqueueReply(reply.ToBytes(), now);
        }

        _ackPayload.Clear();
        if (_streamReceiver.TryWriteAck(now, _ackPayload))
        {
            SendAck();
        }
    }

    /// <summary>
    /// Ends it; what has come of files that can be resumed stays. The thread of the files ends by itself, perhaps
    /// later.
    /// </summary>
    public void Close()
    {
        if (!_isClosed)
        {
            _isClosed = true;
            _streamBuffer.Close();
            _partialFileLocks.WakeAllWaiters();

            // Whatever the thread of the files still replies, it does not wait for.
            _unackedReplySemaphore.Release(MaxUnackedReplies);
        }
    }

    /// <summary>Whether the thread of the files has ended, so that the session can be disposed of.</summary>
    public bool WaitForFileWorkerThread(TimeSpan timeout) => _fileWorkerThread.Join(timeout);

    public void Dispose()
    {
        _inboundCipher.Dispose();
        _outboundCipher.Dispose();
        _unackedReplySemaphore.Dispose();
    }

    /// <summary>Called by the thread of the files, which waits here for a sender that takes no replies.</summary>
    private void EnqueueReply(FileReply reply)
    {
        _unackedReplySemaphore.Wait();
        _outgoingReplies.Enqueue(reply);
        WakeEventLoop();
    }

    /// <summary>
    /// Called by the thread of the files: a sender without room waits for the loop to tell him of more.
    /// </summary>
    private void OnStreamConsumed(long consumedOffset)
    {
        if (consumedOffset - _consumedOffsetAtLastWake >= Parameters.ReceiveWindow / 4)
        {
            _consumedOffsetAtLastWake = consumedOffset;
            WakeEventLoop();
        }
    }

    /// <summary>Of a session that is closed nobody waits for news, and the port may be gone.</summary>
    private void WakeEventLoop()
    {
        if (!_isClosed)
        {
            _udpSocket.InterruptWait();
        }
    }

    private void SendAck()
    {
        var number = Parameters.AllocatePacketNumber();
        var datagram = _udpSocket.ReserveOutgoingDatagram(
            DatagramHeader.EncodedSize + _ackPayload.Length + _outboundCipher.OverheadBytes,
            Parameters.SenderEndPoint
        );
        new DatagramHeader(DatagramKind.Ack, Parameters.SessionId, number).Write(datagram);
        _ackPayload.WrittenSpan.CopyTo(datagram[DatagramHeader.EncodedSize..]);
        _outboundCipher.Encrypt(datagram, DatagramHeader.EncodedSize, number);
        DatagramHeader.WriteCrc(datagram);
    }
}
