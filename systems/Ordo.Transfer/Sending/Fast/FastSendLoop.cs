using System.Security.Cryptography;
using Ordo.CommandLine;
using Ordo.Primitives;
using Ordo.Transfer.Core;
using Ordo.Transfer.Core.Records;
using Ordo.Transfer.Core.Stream;
using Ordo.Transfer.Core.Wire;
using Ordo.Transfer.Udp;

namespace Ordo.Transfer.Sending.Fast;

/// <summary>The statistics of one session.</summary>
/// <param name="RetransmittedBytes">How many bytes of the stream were sent more than once.</param>
/// <param name="SmoothedRttUs">The smoothed round-trip time at the end of the session, in microseconds.</param>
internal sealed record FastSendStatistics(
    int DatagramSize,
    long SentPacketCount,
    long DeliveredBytes,
    long RetransmittedBytes,
    long SmoothedRttUs
);

/// <summary>The event loop of a fast-mode sender.</summary>
/// <remarks>If the session is lost, the loop repeats the handshake and resumes the unfinished files.</remarks>
internal sealed class FastSendLoop
{
    /// <summary>The loop checks for acknowledgments after sending this many packets.</summary>
    private const int MaxBurstPackets = 64;

    /// <summary>
    /// How many times in a row the sender may reconnect without finishing a file. If it loses one more session, the
    /// transfer fails.
    /// </summary>
    private const int MaxSessionLossesWithoutProgress = 20;

    /// <summary>
    /// The longest normal time between two iterations of the loop. A longer pause means that this process was
    /// suspended, so the pause does not count as time in which the receiver failed to respond.
    /// </summary>
    private static readonly TimeSpan LoopStallThreshold = TimeSpan.FromSeconds(2);

    /// <summary>
    /// The packet number of the first Close datagram. Packet numbers serve as AES-GCM nonces and must never repeat, so
    /// this number is higher than that of any data packet.
    /// </summary>
    private const ulong ClosePacketNumber = 1UL << 61;

    /// <summary>
    /// How long the sender waits for a response before it suspects that its datagrams have become too large for the
    /// network path. The sender then repeats the handshake, which finds the largest usable size again.
    /// </summary>
    private static readonly TimeSpan MtuBlackHoleTimeout = TimeSpan.FromSeconds(4);

    /// <summary>
    /// How long an encrypted session must go without a valid acknowledgment before the sender trusts an UnknownSession
    /// datagram. That datagram is not authenticated, so an attacker could forge it.
    /// </summary>
    private static readonly TimeSpan MinSilenceBeforeSessionReset = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan ProgressInterval = TimeSpan.FromMilliseconds(100);

    private readonly UdpSocket _udpSocket;
    private readonly PeerEndPoint _receiverEndPoint;
    private readonly IReadOnlyList<SendItem> _filesToSend;
    private readonly FastSendOptions _options;
    private readonly ISenderReporter _reporter;
    private readonly ByteWriter _frameHeaderWriter = new();
    private readonly byte[] _decryptBuffer = new byte[UdpSocket.MaxDatagramSize];
    private long _ackedReplyCount;
    private Instant _lastLoopStallEndedAt;
    private bool _isSessionLost;
    private int _sessionLossesWithoutProgress;

    /// <summary>
    /// Creates the loop. The thread that calls <see cref="Run(CancellationToken)"/> must own the socket.
    /// </summary>
    public FastSendLoop(
        UdpSocket port,
        PeerEndPoint receiver,
        IReadOnlyList<SendItem> items,
        FastSendOptions options,
        ISenderReporter reporter
    )
    {
        (_udpSocket, _receiverEndPoint, _filesToSend, _options, _reporter) = (port, receiver, items, options, reporter);
        Results = new FileSendStatusTracker(items);
    }

    public FileSendStatusTracker Results { get; }

    /// <summary>The statistics of the last session, for tests and benchmarks.</summary>
    public FastSendStatistics Statistics { get; private set; } = new(0, 0, 0, 0, 0);

    /// <summary>Sends all files, and blocks until the transfer ends.</summary>
    /// <exception cref="CommandException">The receiver rejected the session or stopped responding.</exception>
    /// <exception cref="OperationCanceledException">The transfer was canceled.</exception>
    public void Run(CancellationToken stop)
    {
        _udpSocket.DisableFragmentation();
        while (!Results.HasSessionEnded)
        {
            using var session = new HandshakeInitiator(_udpSocket, _receiverEndPoint, _options).Run(stop);
            Results.ResetForNewSession();
            (_ackedReplyCount, _isSessionLost) = (0, false);
            var buffer = new StreamRingBuffer(FastSendOptions.StreamBufferSize);
            var files = new OutgoingFileWorker(_filesToSend, Results, buffer, _udpSocket.InterruptWait);
            var readerThread = new Thread(files.Run) { Name = "outgoing files", IsBackground = true };
            readerThread.Start();
            try
            {
                RunSession(session, buffer, files, stop);
            }
            finally
            {
                buffer.Close();
                Results.CloseAndWakeWaiters();
                readerThread.Join();
            }
        }
    }

    private void RunSession(
        FastSenderSession session,
        StreamRingBuffer buffer,
        OutgoingFileWorker files,
        CancellationToken stop
    )
    {
        var sender = new StreamSender(
            session.MaxPayloadSize,
            session.HandshakeResponse.ReceiveWindow,
            new SeededRandom((ulong)RandomNumberGenerator.GetInt32(int.MaxValue)),
            MonotonicClock.Now
        );
        var nextProgressAt = MonotonicClock.Now;
        var lastStepAt = nextProgressAt;
        _lastLoopStallEndedAt = nextProgressAt;
        var completedBefore = Results.StoredOrFailedCount;
        while (!Results.HasSessionEnded && !_isSessionLost)
        {
            if (stop.IsCancellationRequested)
            {
                SendClose(session);
                throw new OperationCanceledException(stop);
            }

            var now = MonotonicClock.Now;
            _lastLoopStallEndedAt = now - lastStepAt > LoopStallThreshold ? now : _lastLoopStallEndedAt;
            lastStepAt = now;
            var isBusy = ReceiveDatagrams(session, sender, now);
            if (sender.AckedContiguousOffset > buffer.StartOffset)
            {
                buffer.AdvanceStart(sender.AckedContiguousOffset);
            }

            sender.SetBufferedEndOffset(buffer.EndOffset);
            sender.Tick(now);
            isBusy |= SendBurst(session, sender, buffer, now);
            var idleTime = GetReceiverSilenceDuration(sender, now);
            if (idleTime > MtuBlackHoleTimeout && session.DatagramSize > _options.CandidateDatagramSizes[^1])
            {
                _isSessionLost = true;
            }

            if (idleTime > _options.ReceiverSilenceTimeout)
            {
                throw new CommandException(
                    $"{_options.ReceiverDisplayName} stopped responding. "
                        + "Send the remaining files again. Files of 1 MiB or more resume where they stopped."
                );
            }

            if (now >= nextProgressAt)
            {
                var (item, ackedBytes, size) = files.GetProgress();
                _reporter.ReportProgress(item.RemoteName, ackedBytes, size);
                nextProgressAt = now + ProgressInterval;
            }

            if (!isBusy)
            {
                _udpSocket.WaitForDatagrams(
                    MonotonicClock.MicrosecondsUntil(Instant.Min(sender.NextTimerOrSendAt, nextProgressAt))
                );
            }
        }

        _sessionLossesWithoutProgress =
            Results.StoredOrFailedCount > completedBefore ? 0 : _sessionLossesWithoutProgress + 1;
        if (_sessionLossesWithoutProgress > MaxSessionLossesWithoutProgress && _isSessionLost)
        {
            throw new CommandException(
                $"The connection to {_options.ReceiverDisplayName} was lost {_sessionLossesWithoutProgress} "
                    + "times in a row before a file could be completed. Check the network and the output of 'ordo "
                    + "transfer receive'."
            );
        }

        Statistics = new FastSendStatistics(
            session.DatagramSize,
            sender.SentPacketCount,
            sender.AckedContiguousOffset,
            sender.RetransmittedBytes,
            sender.SmoothedRttUs
        );
        if (Results.HasSessionEnded)
        {
            AcknowledgeSessionEndedReply(session, sender, buffer);
        }
    }

    /// <summary>
    /// Asks the receiver to close the session and its files. The receiver does not acknowledge the datagram, so several
    /// copies are sent in case one is lost.
    /// </summary>
    private void SendClose(FastSenderSession session)
    {
        const int RepeatCount = 3;
        for (var i = 0; i < RepeatCount; i++)
        {
            var datagram = _udpSocket.ReserveOutgoingDatagram(
                DatagramHeader.EncodedSize + session.OutboundCipher.OverheadBytes,
                _receiverEndPoint
            );
            var number = ClosePacketNumber + (ulong)i;
            new DatagramHeader(DatagramKind.Close, session.Id, number).Write(datagram);
            session.OutboundCipher.Encrypt(datagram, DatagramHeader.EncodedSize, number);
            DatagramHeader.WriteCrc(datagram);
            _udpSocket.Flush();
        }
    }

    /// <summary>
    /// Acknowledges the receiver's reply that the session has ended, so that the receiver can close the session. The
    /// packet is sent only once. If it is lost, the receiver closes the session after a timeout.
    /// </summary>
    private void AcknowledgeSessionEndedReply(FastSenderSession session, StreamSender sender, StreamRingBuffer buffer)
    {
        sender.RequestPing();
        SendBurst(session, sender, buffer, MonotonicClock.Now);
    }

    private bool SendBurst(FastSenderSession session, StreamSender sender, StreamRingBuffer buffer, Instant now)
    {
        var count = 0;
        while (count < MaxBurstPackets && sender.TryGetNextPacket(now, out var packet))
        {
            SendPacket(session, packet, buffer);
            count++;
        }

        _udpSocket.Flush();
        return count == MaxBurstPackets;
    }

    private void SendPacket(FastSenderSession session, OutgoingPacket packet, StreamRingBuffer buffer)
    {
        _frameHeaderWriter.Clear();
        new DataFrame(
            packet.LeastUnackedPacketNumber,
            _ackedReplyCount,
            packet.AckImmediately,
            packet.StreamOffset
        ).WriteHeader(_frameHeaderWriter);
        var dataOffset = DatagramHeader.EncodedSize + _frameHeaderWriter.Length;
        var datagram = _udpSocket.ReserveOutgoingDatagram(
            dataOffset + packet.PayloadSize + session.OutboundCipher.OverheadBytes,
            _receiverEndPoint
        );
        new DatagramHeader(DatagramKind.Data, session.Id, (ulong)packet.PacketNumber).Write(datagram);
        _frameHeaderWriter.WrittenSpan.CopyTo(datagram[DatagramHeader.EncodedSize..]);
        buffer.CopyTo(packet.StreamOffset, datagram.Slice(dataOffset, packet.PayloadSize));
        session.OutboundCipher.Encrypt(datagram, DatagramHeader.EncodedSize, (ulong)packet.PacketNumber);
        DatagramHeader.WriteCrc(datagram);
    }

    private bool ReceiveDatagrams(FastSenderSession session, StreamSender sender, Instant now)
    {
        var count = _udpSocket.ReceiveBatch();
        for (var i = 0; i < count; i++)
        {
            var datagram = _udpSocket.GetReceivedDatagram(i, out var from);
            if (
                from == _receiverEndPoint
                && DatagramHeader.TryRead(datagram, out var header)
                && header.SessionId == session.Id
            )
            {
                HandleDatagram(session, sender, datagram, header, now);
            }
        }

        return count > 0;
    }

    private void HandleDatagram(
        FastSenderSession session,
        StreamSender sender,
        ReadOnlySpan<byte> datagram,
        DatagramHeader header,
        Instant now
    )
    {
        if (header.Kind == DatagramKind.UnknownSession)
        {
            var idleTime = GetReceiverSilenceDuration(sender, now);
            _isSessionLost |=
                _options.EncryptionKey is null
                || (idleTime > MinSilenceBeforeSessionReset && idleTime > 2 * sender.ProbeTimeout);
        }
        else if (
            header.Kind == DatagramKind.Ack
            && session.InboundCipher.TryDecrypt(
                datagram,
                DatagramHeader.EncodedSize,
                header.PacketNumber,
                _decryptBuffer,
                out var body
            )
            && AckFrame.TryRead(body, out var ack)
            && sender.OnAckReceived(ack, now)
        )
        {
            HandleReplies(ack, sender);
        }
    }

    /// <summary>
    /// Returns the time since the last acknowledgment. If this process has been suspended since then, only the time
    /// after it resumed counts.
    /// </summary>
    private TimeSpan GetReceiverSilenceDuration(StreamSender sender, Instant now) =>
        now - Instant.Max(sender.LastAckReceivedAt, _lastLoopStallEndedAt);

    private void HandleReplies(in AckFrame ack, StreamSender sender)
    {
        var reader = new ByteReader(ack.EncodedReplies);
        for (var replyIndex = ack.FirstReplyIndex; reader.RemainingBytes > 0 && !reader.HasFailed; replyIndex++)
        {
            var replyBytes = reader.ReadLengthPrefixedBytes();
            if (
                replyIndex == _ackedReplyCount
                && FileReply.TryRead(replyBytes) is { } reply
                && Results.HandleReply(reply)
            )
            {
                _ackedReplyCount++;
                sender.RequestPing();
            }
        }
    }
}
