using System.Runtime.InteropServices;
using System.Text;

namespace Ordo.Systems.Labs.Broker.ZeroMq;

/// <summary>
/// A libzmq socket. It is not thread-safe. Disposing the socket discards unsent messages unless
/// <see cref="ZmqSocketOption.Linger"/> gives them time to be sent.
/// </summary>
internal sealed class ZmqSocket : SafeHandle
{
    private const int DontWaitFlag = 1;
    private const int SendMoreFlag = 2;

    private readonly ZmqContext _context;
    private readonly byte[] _frameBuffer = new byte[ZmqLimits.MaxFrameBytes];

    /// <summary>Creates a socket with the settings of <see cref="ZmqLimits"/>.</summary>
    public ZmqSocket(ZmqContext context, ZmqSocketType type)
        : base(0, ownsHandle: true)
    {
        _context = context;
        SetHandle(Libzmq.CreateSocket(context, type));
        if (IsInvalid)
        {
            throw ZmqException.FromLastError("create socket");
        }

        // Keep the context alive until this socket is closed. Terminating a context with an open socket would block.
        var addedRef = false;
        context.DangerousAddRef(ref addedRef);
        SetOption(ZmqSocketOption.Linger, 0);
        SetOption(ZmqSocketOption.SendHighWaterMark, ZmqLimits.HighWaterMark);
        SetOption(ZmqSocketOption.ReceiveHighWaterMark, ZmqLimits.HighWaterMark);
        SetOptionBytes(ZmqSocketOption.MaxMessageSize, BitConverter.GetBytes((long)ZmqLimits.MaxFrameBytes));
        SetOption(ZmqSocketOption.KeepAlive, 1);
        SetOption(ZmqSocketOption.KeepAliveIdle, ZmqLimits.KeepAliveIdleSeconds);
        SetOption(ZmqSocketOption.KeepAliveInterval, ZmqLimits.KeepAliveIntervalSeconds);
        SetOption(ZmqSocketOption.KeepAliveCount, ZmqLimits.KeepAliveProbeCount);
    }

    public override bool IsInvalid => handle == 0;

    /// <summary>Listens at an endpoint such as <c>tcp://127.0.0.1:5560</c>.</summary>
    /// <exception cref="ZmqException">The port is in use, or the address is not local.</exception>
    public void Bind(string endpoint)
    {
        EnableIPv6IfNeeded(endpoint);
        ThrowIfFailed(Libzmq.Bind(this, endpoint), endpoint);
    }

    /// <summary>Connects in the background. libzmq retries until it succeeds, and reconnects after a failure.</summary>
    public void Connect(string endpoint)
    {
        EnableIPv6IfNeeded(endpoint);
        ThrowIfFailed(Libzmq.Connect(this, endpoint), endpoint);
    }

    public void Subscribe(ReadOnlySpan<byte> prefix) => SetOptionBytes(ZmqSocketOption.Subscribe, prefix);

    public void SetOption(ZmqSocketOption option, int value) => SetOptionBytes(option, BitConverter.GetBytes(value));

    public string GetBoundEndpoint() =>
        Encoding.UTF8.GetString(GetOption(ZmqSocketOption.LastEndpoint, stackalloc byte[512])[..^1]);

    /// <summary>Publishes this socket's connection events to an inproc endpoint.</summary>
    public void StartMonitor(string endpoint, int events) =>
        ThrowIfFailed(Libzmq.MonitorSocket(this, endpoint, events), endpoint);

    public void StopMonitor() => ThrowIfFailed(Libzmq.MonitorSocket(this, endpoint: null, events: 0), "stop monitor");

    public ZmqPollItem ToPollItem(short events) => new() { Socket = handle, RequestedEvents = events };

    /// <summary>Tries to send a single-frame message without blocking.</summary>
    public bool TrySend(ReadOnlySpan<byte> message) => TrySendFrame(message, DontWaitFlag);

    /// <summary>Tries to send a message without blocking.</summary>
    /// <returns>False if libzmq reports that the peer is not connected or its queue is full.</returns>
    public bool TrySend(IReadOnlyList<byte[]> frames)
    {
        for (var index = 0; index < frames.Count; index++)
        {
            // libzmq can reject only the first frame, so returning early never leaves a partly sent message.
            if (!TrySendFrame(frames[index], DontWaitFlag | (index < frames.Count - 1 ? SendMoreFlag : 0)))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Sends a single-frame message, and blocks while the queue is full.</summary>
    public void Send(ReadOnlySpan<byte> message) => TrySendFrame(message, flags: 0);

    /// <summary>
    /// Returns the next message, or null if none is queued. Frames beyond <see cref="ZmqLimits.MaxFramesPerMessage"/>
    /// are discarded.
    /// </summary>
    public byte[][]? TryReceive() => Receive(DontWaitFlag);

    /// <summary>Blocks until a message arrives, and returns it.</summary>
    public byte[][] Receive() => Receive(flags: 0)!;

    protected override bool ReleaseHandle()
    {
        var isClosed = Libzmq.CloseSocket(handle) == 0;
        _context.DangerousRelease();
        return isClosed;
    }

    private byte[][]? Receive(int flags)
    {
        if (TryReceiveFrame(flags) is not { } first)
        {
            return null;
        }

        var frames = new List<byte[]> { first };
        while (HasMoreFrames())
        {
            var next = TryReceiveFrame(flags)!; // libzmq delivers all frames of a message atomically.
            if (frames.Count < ZmqLimits.MaxFramesPerMessage)
            {
                frames.Add(next);
            }
        }

        return [.. frames];
    }

    private bool HasMoreFrames() =>
        BitConverter.ToInt32(GetOption(ZmqSocketOption.ReceiveMore, stackalloc byte[sizeof(int)])) != 0;

    private byte[]? TryReceiveFrame(int flags)
    {
        int length;
        while ((length = Libzmq.Receive(this, _frameBuffer, (nuint)_frameBuffer.Length, flags)) < 0)
        {
            if (LastErrorMeansWouldBlock("receive"))
            {
                return null;
            }
        }

        return _frameBuffer[..length];
    }

    private bool TrySendFrame(ReadOnlySpan<byte> frame, int flags)
    {
        while (Libzmq.Send(this, frame, (nuint)frame.Length, flags) < 0)
        {
            if (LastErrorMeansWouldBlock("send"))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>
    /// Returns true if the last call would have blocked or its peer was unreachable. Returns false if a signal
    /// interrupted the call, which should then be retried. Throws for any other error.
    /// </summary>
    private static bool LastErrorMeansWouldBlock(string operation)
    {
        var error = Marshal.GetLastPInvokeError();
        if (
            error != ZmqException.InterruptedErrno
            && error != ZmqException.TryAgainErrno
            && error != ZmqException.HostUnreachableErrno
        )
        {
            throw new ZmqException(operation, error);
        }

        return error != ZmqException.InterruptedErrno;
    }

    private void EnableIPv6IfNeeded(string endpoint)
    {
        if (endpoint.Contains('[', StringComparison.Ordinal))
        {
            SetOption(ZmqSocketOption.IPv6, 1);
        }
    }

    private ReadOnlySpan<byte> GetOption(ZmqSocketOption option, Span<byte> value)
    {
        var length = (nuint)value.Length;
        return Libzmq.GetOption(this, option, value, ref length) < 0
            ? throw ZmqException.FromLastError($"{option}")
            : value[..(int)length];
    }

    private void SetOptionBytes(ZmqSocketOption option, ReadOnlySpan<byte> value) =>
        ThrowIfFailed(Libzmq.SetOption(this, option, value, (nuint)value.Length), $"{option}");

    private static void ThrowIfFailed(int result, string operation)
    {
        if (result < 0)
        {
            throw ZmqException.FromLastError(operation);
        }
    }
}
