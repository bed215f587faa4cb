using System.Runtime.InteropServices;
using System.Text;

namespace Ordo.Workers.ZeroMq;

/// <summary>
/// A socket of libzmq, for one thread at a time. What it has not sent when it is disposed is lost, unless it lingers.
/// </summary>
internal sealed class ZmqSocket : SafeHandle
{
    private const int DoNotWait = 1;
    private const int MoreFollows = 2;

    private readonly ZmqContext _context;
    private readonly byte[] _frame = new byte[ZmqLimits.FrameBytes];

    /// <summary>Makes one, with the limits of <see cref="ZmqLimits"/>.</summary>
    public ZmqSocket(ZmqContext context, ZmqSocketKind kind)
        : base(0, ownsHandle: true)
    {
        _context = context;
        SetHandle(Libzmq.NewSocket(context, kind));
        if (IsInvalid)
        {
            throw ZmqException.Last("a socket");
        }

        // A context that ended first would wait for ever for its socket.
        var isHeld = false;
        context.DangerousAddRef(ref isHeld);
        Set(ZmqOption.Linger, 0);
        Set(ZmqOption.SendLimit, ZmqLimits.Messages);
        Set(ZmqOption.ReceiveLimit, ZmqLimits.Messages);
        SetBytes(ZmqOption.LongestFrame, BitConverter.GetBytes((long)ZmqLimits.FrameBytes));
        Set(ZmqOption.KeepAlive, 1);
        Set(ZmqOption.KeepAliveIdle, ZmqLimits.KeepAliveIdleSeconds);
        Set(ZmqOption.KeepAliveInterval, ZmqLimits.KeepAliveIntervalSeconds);
        Set(ZmqOption.KeepAliveCount, ZmqLimits.KeepAliveCount);
    }

    public override bool IsInvalid => handle == 0;

    /// <summary>Listens at an endpoint such as <c>tcp://127.0.0.1:5000</c>.</summary>
    /// <exception cref="ZmqException">The port is taken, or the host is none of this machine.</exception>
    public void Bind(string endpoint)
    {
        Prepare(endpoint);
        Check(Libzmq.Bind(this, endpoint), endpoint);
    }

    /// <summary>Connects, now or as soon as somebody listens there, and again whenever the connection breaks.</summary>
    public void Connect(string endpoint)
    {
        Prepare(endpoint);
        Check(Libzmq.Connect(this, endpoint), endpoint);
    }

    public void Subscribe(ReadOnlySpan<byte> prefix) => SetBytes(ZmqOption.Subscribe, prefix);

    /// <summary>Sets an option that is a number of 32 bit.</summary>
    public void Set(ZmqOption option, int value) => SetBytes(option, BitConverter.GetBytes(value));

    public string LastEndpoint() => Encoding.UTF8.GetString(Get(ZmqOption.LastEndpoint, stackalloc byte[512])[..^1]);

    /// <summary>Has an inproc endpoint of this process told of events of the connections.</summary>
    public void Monitor(string endpoint, int events) => Check(Libzmq.Monitor(this, endpoint, events), endpoint);

    public void EndMonitor() => Check(Libzmq.Monitor(this, endpoint: null, events: 0), "the end of the monitor");

    public ZmqPollItem ToPollItem(short wanted) => new() { Socket = handle, Wanted = wanted };

    /// <summary>Sends a message of one frame, or gives up at once.</summary>
    public bool TrySend(ReadOnlySpan<byte> message) => TrySendFrame(message, DoNotWait);

    /// <summary>Sends a message, or gives up at once.</summary>
    /// <returns>
    /// False when nobody takes it: no connection, no such peer, or one that has not read what waits for it.
    /// </returns>
    public bool TrySend(IReadOnlyList<byte[]> frames)
    {
        for (var index = 0; index < frames.Count; index++)
        {
            // Whoever takes the first frame takes all of them.
            if (!TrySendFrame(frames[index], DoNotWait | (index < frames.Count - 1 ? MoreFollows : 0)))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Sends a message of one frame; waits until there is room for it.</summary>
    public void Send(ReadOnlySpan<byte> message) => TrySendFrame(message, flags: 0);

    /// <summary>The next message, if one is there; of its frames the first <see cref="ZmqLimits.Frames"/>.</summary>
    public byte[][]? TryReceive() => Receive(DoNotWait);

    /// <summary>The next message; waits for it.</summary>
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
        while (HasMore())
        {
            var next = TryReceiveFrame(flags)!; // A message is there as a whole, or not at all.
            if (frames.Count < ZmqLimits.Frames)
            {
                frames.Add(next);
            }
        }

        return [.. frames];
    }

    private bool HasMore() => BitConverter.ToInt32(Get(ZmqOption.MoreToReceive, stackalloc byte[sizeof(int)])) != 0;

    private byte[]? TryReceiveFrame(int flags)
    {
        int length;
        while ((length = Libzmq.Receive(this, _frame, (nuint)_frame.Length, flags)) < 0)
        {
            if (IsNotNow("receive"))
            {
                return null;
            }
        }

        return _frame[..length];
    }

    private bool TrySendFrame(ReadOnlySpan<byte> frame, int flags)
    {
        while (Libzmq.Send(this, frame, (nuint)frame.Length, flags) < 0)
        {
            if (IsNotNow("send"))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Whether nothing can be done at this moment; after a signal it is to be tried again.</summary>
    private static bool IsNotNow(string what)
    {
        var error = Marshal.GetLastPInvokeError();
        if (error != ZmqException.Interrupted && error != ZmqException.TryAgain && error != ZmqException.Unreachable)
        {
            throw new ZmqException(what, error);
        }

        return error != ZmqException.Interrupted;
    }

    private void Prepare(string endpoint)
    {
        if (endpoint.Contains('[', StringComparison.Ordinal))
        {
            Set(ZmqOption.IPv6, 1);
        }
    }

    private ReadOnlySpan<byte> Get(ZmqOption option, Span<byte> value)
    {
        var length = (nuint)value.Length;
        return Libzmq.GetOption(this, option, value, ref length) < 0
            ? throw ZmqException.Last($"{option}")
            : value[..(int)length];
    }

    private void SetBytes(ZmqOption option, ReadOnlySpan<byte> value) =>
        Check(Libzmq.SetOption(this, option, value, (nuint)value.Length), $"{option}");

    private static void Check(int result, string what)
    {
        if (result < 0)
        {
            throw ZmqException.Last(what);
        }
    }
}
