using System.Security.Cryptography;
using Ordo.CommandLine;
using Ordo.Primitives;
using Ordo.Transfer.Core;
using Ordo.Transfer.Core.Records;
using Ordo.Transfer.Core.Stream;
using Ordo.Transfer.Core.Wire;
using Ordo.Transfer.Udp;

namespace Ordo.Transfer.Sending.Fast;

/// <summary>How a session went.</summary>
/// <param name="RetransmittedBytes">How many bytes of the stream were sent more than once.</param>
/// <param name="SmoothedRttUs">The smoothed round trip at its end, in microseconds.</param>
internal sealed record FastSendStatistics(
    int DatagramSize,
    long PacketsSent,
    long DeliveredBytes,
    long RetransmittedBytes,
    long SmoothedRttUs
);

/// <summary>The loop that sends files to a receiver of ours; it owns the port and the machine.</summary>
/// <remarks>When the receiver was started anew it greets again, and goes on where the files are.</remarks>
internal sealed class FastSendLoop
{
    /// <summary>After so many datagrams the loop looks for acknowledgements.</summary>
    private const int MaxBurstPackets = 64;

    /// <summary>How often a receiver may forget the session without having stored a file.</summary>
    private const int MaxSessionLosses = 20;

    /// <summary>
    /// A loop that did not run for so long was stopped, or the machine slept: the receiver's silence means nothing
    /// then.
    /// </summary>
    private static readonly TimeSpan LoopStallThreshold = TimeSpan.FromSeconds(2);

    /// <summary>Beyond the numbers of all packets.</summary>
    private const ulong ClosePacketNumber = 1UL << 61;

    /// <summary>
    /// After so long a silence perhaps only smaller datagrams pass, as over a new link; greeting again finds the size.
    /// </summary>
    private static readonly TimeSpan MtuBlackHoleTimeout = TimeSpan.FromSeconds(4);

    /// <summary>
    /// The word that a session is gone has no seal: with a key it counts only after the receiver was silent for so
    /// long.
    /// </summary>
    private static readonly TimeSpan MinSilenceBeforeSessionReset = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan ProgressInterval = TimeSpan.FromMilliseconds(100);

    private readonly UdpPort _udpPort;
    private readonly Peer _receiverPeer;
    private readonly IReadOnlyList<SendItem> _items;
    private readonly FastSendOptions _options;
    private readonly ISenderReporter _reporter;
    private readonly ByteWriter _frameHeaderWriter = new();
    private readonly byte[] _decryptBuffer = new byte[UdpPort.MaxDatagramSize];
    private long _ackedReplyCount;
    private Instant _lastLoopStallEndedAt;
    private bool _isSessionLost;
    private int _sessionLossCount;

    /// <summary>Makes it.</summary>
    /// <param name="port">
    /// The port, which belongs to the thread that calls <see cref="Run(CancellationToken)"/>.
    /// </param>
    public FastSendLoop(
        UdpPort port,
        Peer receiver,
        IReadOnlyList<SendItem> items,
        FastSendOptions options,
        ISenderReporter reporter
    )
    {
        (_udpPort, _receiverPeer, _items, _options, _reporter) = (port, receiver, items, options, reporter);
        Results = new SendResults(items);
    }

    public SendResults Results { get; }

    /// <summary>What was sent, and how; for those who measure.</summary>
    public FastSendStatistics Statistics { get; private set; } = new(0, 0, 0, 0, 0);

    /// <summary>Sends everything. It takes the calling thread.</summary>
    /// <exception cref="CommandException">The receiver refuses, or says nothing any more.</exception>
    /// <exception cref="OperationCanceledException">It was ended.</exception>
    public void Run(CancellationToken stop)
    {
        _udpPort.DisableFragmentation();
        while (!Results.HasSessionEnded)
        {
            using var session = new HandshakeInitiator(_udpPort, _receiverPeer, _options).Run(stop);
            Results.ResetForNewSession();
            (_ackedReplyCount, _isSessionLost) = (0, false);
            var buffer = new StreamRingBuffer(FastSendOptions.StreamBufferSize);
            var files = new OutgoingFileWorker(_items, Results, buffer, _udpPort.InterruptWait);
            var readerThread = new Thread(files.Run) { Name = "outgoing files", IsBackground = true };
            readerThread.Start();
            try
            {
                RunSession(session, buffer, files, stop);
            }
            finally
            {
                buffer.Close();
                Results.Close();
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
        var completedBefore = Results.CompletedCount;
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
            if (sender.ContiguousOffset > buffer.StartOffset)
            {
                buffer.AdvanceStart(sender.ContiguousOffset);
            }

            sender.SetWriteOffset(buffer.EndOffset);
            sender.Tick(now);
            isBusy |= SendBurst(session, sender, buffer, now);
            var idleTime = GetIdleTime(sender, now);
            if (idleTime > MtuBlackHoleTimeout && session.DatagramSize > _options.CandidateDatagramSizes[^1])
            {
                _isSessionLost = true;
            }

            if (idleTime > _options.IdleTimeout)
            {
                throw new CommandException(
                    $"{_options.ReceiverDisplayName} says nothing any more: send the same files again later, and what has arrived of them is not sent again."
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
                _udpPort.WaitForDatagrams(
                    MonotonicClock.MicrosecondsUntil(Instant.Min(sender.Deadline, nextProgressAt))
                );
            }
        }

        _sessionLossCount = Results.CompletedCount > completedBefore ? 0 : _sessionLossCount + 1;
        if (_sessionLossCount > MaxSessionLosses && _isSessionLost)
        {
            throw new CommandException(
                $"{_options.ReceiverDisplayName} forgets its sessions as fast as it gives them: is something else than 'ordo transfer receive' there?"
            );
        }

        Statistics = new FastSendStatistics(
            session.DatagramSize,
            sender.PacketsSent,
            sender.ContiguousOffset,
            sender.RetransmittedBytes,
            sender.SmoothedRttUs
        );
        if (Results.HasSessionEnded)
        {
            SendFinalAck(session, sender, buffer);
        }
    }

    /// <summary>
    /// Tells the receiver that this sender was stopped, a few times since nobody answers; the files can be resumed.
    /// </summary>
    private void SendClose(FastSenderSession session)
    {
        const int RepeatCount = 3;
        for (var i = 0; i < RepeatCount; i++)
        {
            var datagram = _udpPort.GetSendBuffer(
                DatagramHeader.Size + session.SenderCipher.OverheadBytes,
                _receiverPeer
            );
            var number = ClosePacketNumber + (ulong)i;
            new DatagramHeader(DatagramKind.Close, session.Id, number).Write(datagram);
            session.SenderCipher.Encrypt(datagram, DatagramHeader.Size, number);
            DatagramHeader.WriteCrc(datagram);
            _udpPort.Flush();
        }
    }

    /// <summary>
    /// Tells the receiver once that its last word has arrived; when that is lost, it forgets the session after a while.
    /// </summary>
    private void SendFinalAck(FastSenderSession session, StreamSender sender, StreamRingBuffer buffer)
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

        _udpPort.Flush();
        return count == MaxBurstPackets;
    }

    private void SendPacket(FastSenderSession session, OutgoingPacket packet, StreamRingBuffer buffer)
    {
        _frameHeaderWriter.Clear();
        new DataFrame(packet.LeastUnackedPacketNumber, _ackedReplyCount, packet.AckImmediately, packet.Offset).Write(
            _frameHeaderWriter
        );
        var dataOffset = DatagramHeader.Size + _frameHeaderWriter.Length;
        var datagram = _udpPort.GetSendBuffer(
            dataOffset + packet.Size + session.SenderCipher.OverheadBytes,
            _receiverPeer
        );
        new DatagramHeader(DatagramKind.Data, session.Id, (ulong)packet.PacketNumber).Write(datagram);
        _frameHeaderWriter.WrittenSpan.CopyTo(datagram[DatagramHeader.Size..]);
        buffer.CopyTo(packet.Offset, datagram.Slice(dataOffset, packet.Size));
        session.SenderCipher.Encrypt(datagram, DatagramHeader.Size, (ulong)packet.PacketNumber);
        DatagramHeader.WriteCrc(datagram);
    }

    private bool ReceiveDatagrams(FastSenderSession session, StreamSender sender, Instant now)
    {
        var count = _udpPort.Receive();
        for (var i = 0; i < count; i++)
        {
            var datagram = _udpPort.GetReceivedDatagram(i, out var from);
            if (
                from == _receiverPeer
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
            var idleTime = GetIdleTime(sender, now);
            _isSessionLost |=
                _options.EncryptionKey is null
                || (idleTime > MinSilenceBeforeSessionReset && idleTime > 2 * sender.ProbeTimeout);
        }
        else if (
            header.Kind == DatagramKind.Ack
            && session.ReceiverCipher.TryDecrypt(
                datagram,
                DatagramHeader.Size,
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

    /// <summary>How long the receiver has said nothing while this side listened.</summary>
    private TimeSpan GetIdleTime(StreamSender sender, Instant now) =>
        now - Instant.Max(sender.LastReceivedAt, _lastLoopStallEndedAt);

    private void HandleReplies(in AckFrame ack, StreamSender sender)
    {
        var reader = new ByteReader(ack.EncodedReplies);
        for (var replyIndex = ack.FirstReplyIndex; reader.Remaining > 0 && !reader.HasFailed; replyIndex++)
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
