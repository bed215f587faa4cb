using Ordo.Primitives;

namespace Ordo.Transfer.Core.StopAndWait;

/// <summary>The action that the host of a <see cref="StopAndWaitSender"/> must perform next.</summary>
internal enum StopAndWaitSenderAction
{
    /// <summary>Wait for datagrams, until <see cref="StopAndWaitSender.AckDeadline"/>.</summary>
    Wait,

    /// <summary>Send <see cref="StopAndWaitSender.PendingDatagram"/>.</summary>
    Send,

    /// <summary>
    /// Read the file into <c>PayloadBuffer</c>, starting at the offset <c>AckedBytes</c>. Then call
    /// <c>OnPayloadFilled</c>.
    /// </summary>
    ReadFile,

    /// <summary>Stop, because the server has the whole file.</summary>
    Done,

    /// <summary>Stop, because a message was sent five times without being acknowledged.</summary>
    TimedOut,

    /// <summary>Stop, because the server's datagram limit leaves no space for a payload.</summary>
    ServerBufferTooSmall,

    /// <summary>Switch to fast mode, which both sides support.</summary>
    UpgradeToFastMode,
}

/// <summary>
/// The state machine of a stop-and-wait sender. Each message is acknowledged before the next is sent.
/// </summary>
/// <remarks>
/// The host first calls <see cref="RequestStartMessageSend"/>. It then calls <see cref="HandleDatagram"/> for each
/// datagram and <see cref="Tick"/> at <see cref="AckDeadline"/>, and performs each returned action. See
/// <c>systems/Ordo.Transfer/docs/PROTOCOL.md</c>.
/// </remarks>
internal sealed class StopAndWaitSender
{
    public static readonly TimeSpan AckTimeout = TimeSpan.FromSeconds(0.5);

    public const int MaxTransmissionsPerMessage = 5;

    /// <summary>The UDP payload limit over IPv4. It applies even if the server advertises more.</summary>
    private const int MaxUdpDatagramSize = 65_507;

    /// <summary>Enough bytes for a header with the largest sequence number.</summary>
    private const int MaxDataHeaderSize = 32;

    private readonly PeerEndPoint _server;
    private readonly long _fileSize;
    private readonly bool _supportsFastMode;
    private byte[] _datagramBuffer = new byte[StopAndWaitCodec.MaxStartMessageSize];
    private int _negotiatedMaxDatagramSize;
    private int _headerSize;
    private int _pendingDatagramSize;
    private long _sequenceNumber;
    private int _transmissionCount;
    private bool _isStartAcknowledged;

    /// <summary>Prepares the start message of a file.</summary>
    /// <param name="server">The destination. Datagrams from other peers are ignored.</param>
    /// <param name="name">
    /// The name on the server. See <see cref="StopAndWaitCodec.WriteStartMessage"/> for its length limit.
    /// </param>
    /// <param name="supportsFastMode">Whether to offer fast mode to the server.</param>
    public StopAndWaitSender(PeerEndPoint server, string name, long totalSize, bool supportsFastMode)
    {
        (_server, _fileSize, _supportsFastMode) = (server, totalSize, supportsFastMode);
        _pendingDatagramSize = StopAndWaitCodec.WriteStartMessage(
            _datagramBuffer,
            new StopAndWaitStartMessage(_sequenceNumber, name, totalSize, supportsFastMode)
        );
    }

    /// <summary>
    /// The time at which the wait for an acknowledgment ends and the host must call <see cref="Tick"/>.
    /// </summary>
    public Instant AckDeadline { get; private set; } = Instant.DistantFuture;

    /// <summary>How many bytes of the file the server has acknowledged.</summary>
    public long AckedBytes { get; private set; }

    public ReadOnlySpan<byte> PendingDatagram => _datagramBuffer.AsSpan(0, _pendingDatagramSize);

    public bool IsStartAcknowledged => _isStartAcknowledged;

    /// <summary>The buffer that the host fills with the next bytes of the file.</summary>
    public Span<byte> PayloadBuffer => _datagramBuffer.AsSpan(_headerSize, _pendingDatagramSize - _headerSize);

    public StopAndWaitSenderAction RequestStartMessageSend(Instant now) => ArmAckTimerAndRequestSend(now);

    /// <summary>
    /// Tells the host to send the next data message. Call this after filling <see cref="PayloadBuffer"/>.
    /// </summary>
    public StopAndWaitSenderAction OnPayloadFilled(Instant now) => ArmAckTimerAndRequestSend(now);

    /// <summary>
    /// Handles the acknowledgment of the outstanding message. Other datagrams are ignored and do not extend the
    /// deadline.
    /// </summary>
    public StopAndWaitSenderAction HandleDatagram(PeerEndPoint from, ReadOnlySpan<byte> datagram)
    {
        if (
            from != _server
            || AckDeadline == Instant.DistantFuture
            || !StopAndWaitCodec.TryReadAck(datagram, out var ack)
            || ack.NextSequenceNumber != _sequenceNumber + 1
        )
        {
            return StopAndWaitSenderAction.Wait;
        }

        if (_isStartAcknowledged)
        {
            AckedBytes += _pendingDatagramSize - _headerSize;
            return PrepareNextMessage();
        }

        return ack.ReceiverMaxDatagramSize is { } bufferSize
            ? HandleStartAck(bufferSize, ack.SupportsFastMode)
            : StopAndWaitSenderAction.Wait;
    }

    /// <summary>
    /// Checks whether <see cref="AckDeadline"/> has passed. If so, this method requests a retransmission, or reports a
    /// timeout if no attempts remain.
    /// </summary>
    public StopAndWaitSenderAction Tick(Instant now)
    {
        if (now < AckDeadline)
        {
            return StopAndWaitSenderAction.Wait;
        }

        return _transmissionCount < MaxTransmissionsPerMessage
            ? ArmAckTimerAndRequestSend(now)
            : EndTransfer(StopAndWaitSenderAction.TimedOut);
    }

    private StopAndWaitSenderAction ArmAckTimerAndRequestSend(Instant now)
    {
        _transmissionCount++;
        AckDeadline = now + AckTimeout;
        return StopAndWaitSenderAction.Send;
    }

    private StopAndWaitSenderAction HandleStartAck(long bufferSize, bool peerSupportsFastMode)
    {
        if (_supportsFastMode && peerSupportsFastMode)
        {
            return EndTransfer(StopAndWaitSenderAction.UpgradeToFastMode);
        }

        _isStartAcknowledged = true;
        _datagramBuffer = new byte[Math.Max(MaxDataHeaderSize, Math.Min(bufferSize, MaxUdpDatagramSize))];
        _negotiatedMaxDatagramSize = (int)Math.Min(bufferSize, MaxUdpDatagramSize);
        return PrepareNextMessage();
    }

    private StopAndWaitSenderAction PrepareNextMessage()
    {
        if (AckedBytes == _fileSize)
        {
            return EndTransfer(StopAndWaitSenderAction.Done);
        }

        _sequenceNumber++;
        _transmissionCount = 0;
        _headerSize = StopAndWaitCodec.WriteDataHeader(_datagramBuffer, _sequenceNumber);
        _pendingDatagramSize = (int)Math.Min(_negotiatedMaxDatagramSize, _headerSize + _fileSize - AckedBytes);
        AckDeadline = Instant.DistantFuture;
        return _pendingDatagramSize > _headerSize
            ? StopAndWaitSenderAction.ReadFile
            : EndTransfer(StopAndWaitSenderAction.ServerBufferTooSmall);
    }

    private StopAndWaitSenderAction EndTransfer(StopAndWaitSenderAction action)
    {
        AckDeadline = Instant.DistantFuture;
        return action;
    }
}
