using Ordo.Primitives;

namespace Ordo.Systems.Labs.Transfer.Core;

internal enum SenderState
{
    Starting,
    Sending,
    Completed,
    GaveUp,
}

/// <summary>The client's side of one transfer. Each method returns the messages to send.</summary>
/// <param name="requestedWindow">How many messages may be unacknowledged, if the server agrees.</param>
/// <param name="readNext">Returns exactly the given number of further bytes of the file.</param>
internal sealed class Sender(string fileName, long fileSize, int requestedWindow, Func<int, byte[]> readNext)
{
    public const int StopAndWaitWindow = 1;

    /// <summary>As in the original client, the first transmission counts as one of the five tries.</summary>
    public const int MaxTries = 5;

    public static readonly TimeSpan AckTimeout = TimeSpan.FromSeconds(0.5);

    /// <summary>A smaller buffer might not hold a header and any data.</summary>
    private const int MinDatagramSize = 32;

    /// <summary>Every common operating system can send a datagram of this size.</summary>
    private const int MaxDatagramSize = 8192;

    private readonly StartMessage _start = new(
        0,
        fileName,
        fileSize,
        OffersWindow: requestedWindow > StopAndWaitWindow
    );
    private SendWindow _window = new(StopAndWaitWindow);
    private long _nextSequenceNumber = 1;
    private long _unreadBytes = fileSize;
    private int _datagramSize;
    private int _consecutiveTimeouts;

    public SenderState State { get; private set; }

    public bool IsRunning => State is SenderState.Starting or SenderState.Sending;

    /// <summary>When the host must call <see cref="OnTimeout"/>.</summary>
    public Instant Deadline { get; private set; }

    public IReadOnlyList<Message> Start(Instant now)
    {
        Deadline = now + AckTimeout;
        return [_start];
    }

    public IReadOnlyList<Message> OnMessage(Instant now, Message message)
    {
        var madeProgress = (State, message) switch
        {
            (SenderState.Starting, StartAck ack) => TryBeginSending(ack),
            (SenderState.Sending, DataAck ack) => _window.Acknowledge(ack),
            _ => false,
        };
        if (!madeProgress)
        {
            // Responding to a duplicate acknowledgment would double every later message.
            return [];
        }

        _consecutiveTimeouts = 0;
        Deadline = now + AckTimeout;
        FillWindow();
        if (_window.IsEmpty)
        {
            State = SenderState.Completed;
        }

        return _window.Transmit();
    }

    public IReadOnlyList<Message> OnTimeout(Instant now)
    {
        _consecutiveTimeouts++;
        if (_consecutiveTimeouts == MaxTries)
        {
            State = SenderState.GaveUp;
            return [];
        }

        Deadline = now + AckTimeout;
        if (State == SenderState.Starting)
        {
            return [_start];
        }

        _window.OnTimeout();
        return _window.Transmit();
    }

    private bool TryBeginSending(StartAck ack)
    {
        if (ack.NextSequenceNumber != _nextSequenceNumber || ack.BufferSize < MinDatagramSize)
        {
            return false;
        }

        // The original server grants no window. It appends data in order of arrival, so it needs stop-and-wait.
        if (ack.Window is { } granted)
        {
            _window = new SendWindow((int)Math.Clamp(granted, StopAndWaitWindow, requestedWindow));
        }

        _datagramSize = (int)Math.Min(ack.BufferSize, MaxDatagramSize);
        State = SenderState.Sending;
        return true;
    }

    private void FillWindow()
    {
        while (_unreadBytes > 0 && !_window.IsFull)
        {
            var capacity = _datagramSize - MessageCodec.GetDataHeaderLength(_nextSequenceNumber);
            var length = (int)Math.Min(capacity, _unreadBytes);
            _window.Add(new DataMessage(_nextSequenceNumber, readNext(length)));
            _nextSequenceNumber++;
            _unreadBytes -= length;
        }
    }
}
