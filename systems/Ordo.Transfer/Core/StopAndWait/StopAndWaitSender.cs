using Ordo.Primitives;

namespace Ordo.Transfer.Core.StopAndWait;

/// <summary>What the shell of a <see cref="StopAndWaitSender"/> does next.</summary>
internal enum StopAndWaitSenderAction
{
    /// <summary>Wait for datagrams, until <see cref="StopAndWaitSender.AckDeadline"/>.</summary>
    Wait,

    /// <summary>Send <see cref="StopAndWaitSender.PendingDatagram"/>.</summary>
    Send,

    /// <summary>
    /// Fill the sender's <c>PayloadBuffer</c> with the file's bytes at <c>AckedBytes</c>, then call
    /// <c>OnPayloadFilled</c>.
    /// </summary>
    ReadFile,

    /// <summary>Nothing: the server has the whole file.</summary>
    Done,

    /// <summary>Nothing: five transmissions found no answer.</summary>
    TimedOut,

    /// <summary>Nothing: the server takes so small datagrams that no byte of the file fits in.</summary>
    ServerBufferTooSmall,

    /// <summary>Go on in another way: the server has shown the mark that this sender showed in its start.</summary>
    UpgradeToFastMode,
}

/// <summary>
/// The sending half of the classic protocol: one message at a time, each acknowledged before the next.
/// </summary>
/// <remarks>
/// The shell calls <see cref="RequestStartMessageSend"/>, then <see cref="HandleDatagram"/> with each datagram and <see cref="Tick"/> at the
/// <see cref="AckDeadline"/>, and does what each of them returns.
/// </remarks>
internal sealed class StopAndWaitSender
{
    /// <summary>How long an acknowledgement is waited for.</summary>
    public static readonly TimeSpan AckTimeout = TimeSpan.FromSeconds(0.5);

    /// <summary>How often one message is sent at most.</summary>
    public const int MaxTransmissionsPerMessage = 5;

    /// <summary>The largest datagram of UDP over IPv4; a server that offers more gets no larger ones.</summary>
    private const int MaxUdpDatagramSize = 65_507;

    /// <summary>Of a data message with the highest number.</summary>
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

    /// <summary>Prepares the sending of a file.</summary>
    /// <param name="server">Who gets it; datagrams of others are ignored.</param>
    /// <param name="name">
    /// Its name on the server, at most <c>MaxHeaderSize - MaxAckSize</c> bytes (<see cref="StopAndWaitCodec"/>).
    /// </param>
    /// <param name="supportsFastMode">Whether to show that this sender can do more than the classic protocol.</param>
    public StopAndWaitSender(PeerEndPoint server, string name, long totalSize, bool supportsFastMode)
    {
        (_server, _fileSize, _supportsFastMode) = (server, totalSize, supportsFastMode);
        _pendingDatagramSize = StopAndWaitCodec.WriteStartMessage(
            _datagramBuffer,
            new StopAndWaitStartMessage(_sequenceNumber, name, totalSize, supportsFastMode)
        );
    }

    /// <summary>When <see cref="Tick"/> is due.</summary>
    public Instant AckDeadline { get; private set; } = Instant.DistantFuture;

    /// <summary>How many bytes of the file the server has acknowledged.</summary>
    public long AckedBytes { get; private set; }

    public ReadOnlySpan<byte> PendingDatagram => _datagramBuffer.AsSpan(0, _pendingDatagramSize);

    public bool IsStartAcknowledged => _isStartAcknowledged;

    /// <summary>Where the next bytes of the file belong.</summary>
    public Span<byte> PayloadBuffer => _datagramBuffer.AsSpan(_headerSize, _pendingDatagramSize - _headerSize);

    public StopAndWaitSenderAction RequestStartMessageSend(Instant now) => ArmAckTimerAndRequestSend(now);

    /// <summary>The next bytes are in <see cref="PayloadBuffer"/>: sends them.</summary>
    public StopAndWaitSenderAction OnPayloadFilled(Instant now) => ArmAckTimerAndRequestSend(now);

    /// <summary>
    /// Takes a datagram; all but the acknowledgement of the outstanding message is ignored, and the wait goes on.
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

    /// <summary>The time has come to <see cref="AckDeadline"/>, or is somewhere before it.</summary>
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
