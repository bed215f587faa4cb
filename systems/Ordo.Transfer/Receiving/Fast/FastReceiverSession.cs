using System.Collections.Concurrent;
using Ordo.Primitives;
using Ordo.Transfer.Core.Records;
using Ordo.Transfer.Core.Stream;
using Ordo.Transfer.Core.Wire;
using Ordo.Transfer.Keys;
using Ordo.Transfer.Storage;
using Ordo.Transfer.Udp;

namespace Ordo.Transfer.Receiving.Fast;

/// <summary>An established session, with its state machine, stream buffer and file worker thread.</summary>
/// <remarks>
/// The first data packet establishes the session. That packet proves that the sender received the handshake response.
/// </remarks>
internal sealed class FastReceiverSession : IDisposable
{
    /// <summary>Higher packet numbers are ignored to prevent arithmetic overflow.</summary>
    public const ulong MaxPacketNumber = 1UL << 62;

    /// <summary>
    /// The file worker pauses when the sender has this many replies left to acknowledge. A sender announces up to 64
    /// files in advance and gets one or two replies for each.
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

    /// <summary>Creates a session and starts its file worker thread.</summary>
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

    public Instant LastReceivedAt => _streamReceiver.LastReceivedAt;

    /// <summary>Whether the sender has acknowledged the end of the session, or the file worker has failed.</summary>
    public bool CanClose =>
        _fileWorker.IsFaulted
        || (HasProcessedEndOfSession && _outgoingReplies.IsEmpty && _streamReceiver.AreAllRepliesAcked);

    public Instant NextAckAt => _streamReceiver.NextAckAt;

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

    public bool IsValidCloseDatagram(ReadOnlySpan<byte> datagram, DatagramHeader header, Span<byte> buffer) =>
        _inboundCipher.TryDecrypt(datagram, DatagramHeader.EncodedSize, header.PacketNumber, buffer, out var body)
        && body.IsEmpty;

    /// <summary>
    /// Passes new data to the file worker, collects its replies, and sends an acknowledgment if one is due.
    /// </summary>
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

    /// <summary>Signals the file worker to stop, without waiting for it. Resumable partial files are kept.</summary>
    public void Close()
    {
        if (!_isClosed)
        {
            _isClosed = true;
            _streamBuffer.Close();
            _partialFileLocks.WakeAllWaiters();

            // Unblock the worker, because its replies will no longer be acknowledged.
            _unackedReplySemaphore.Release(MaxUnackedReplies);
        }
    }

    /// <summary>Waits for the file worker to exit. Dispose of the session only after this returns true.</summary>
    public bool WaitForFileWorkerThread(TimeSpan timeout) => _fileWorkerThread.Join(timeout);

    public void Dispose()
    {
        _inboundCipher.Dispose();
        _outboundCipher.Dispose();
        _unackedReplySemaphore.Dispose();
    }

    /// <summary>Queues a reply from the worker thread. Blocks while too many replies are unacknowledged.</summary>
    private void EnqueueReply(FileReply reply)
    {
        _unackedReplySemaphore.Wait();
        _outgoingReplies.Enqueue(reply);
        WakeEventLoop();
    }

    /// <summary>
    /// Runs on the worker thread and wakes the event loop whenever a quarter of the buffer has been freed. The sender
    /// may be waiting to learn that it can send more.
    /// </summary>
    private void OnStreamConsumed(long consumedOffset)
    {
        if (consumedOffset - _consumedOffsetAtLastWake >= Parameters.ReceiveWindow / 4)
        {
            _consumedOffsetAtLastWake = consumedOffset;
            WakeEventLoop();
        }
    }

    /// <summary>
    /// Wakes the event loop unless the session is closed, in which case the socket may already be disposed.
    /// </summary>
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
