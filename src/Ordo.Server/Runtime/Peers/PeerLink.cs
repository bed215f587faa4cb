using System.IO.Pipelines;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Microsoft.Extensions.Logging;
using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Replication.Wire;

namespace Ordo.Server.Runtime;

/// <summary>
/// The connection this member dials to one peer, and only sends on; it dials again when the connection ends.
/// </summary>
/// <remarks>What is given without a connection is dropped: the order and the origins send again what matters.</remarks>
internal sealed partial class PeerLink : IAsyncDisposable
{
    private static readonly TimeSpan DialTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan LongestPause = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan WarnAfter = TimeSpan.FromSeconds(5); // A peer out of reach is worth a line then: a restart takes less.

    private readonly MemberId _peer;
    private readonly IPeerHost _host;
    private readonly ILogger _log;
    private readonly TimeProvider _time;
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _running;
    private volatile FrameSender? _sender;
    private int _place;
    private bool _inClear; // For the next connection only: the peer may speak TLS by the one after it.
    private string? _lastProblem;
    private long _awaitedSince;
    private bool _warned;

    public PeerLink(MemberId peer, IReadOnlyList<DnsEndPoint> places, IPeerHost host, ILogger log, TimeProvider time)
    {
        _peer = peer;
        Places = places;
        _host = host;
        _log = log;
        _time = time;
        _awaitedSince = time.GetTimestamp();
        _running = Task.Run(RunAsync);
    }

    /// <summary>Where the peer is looked for, one after the other.</summary>
    public IReadOnlyList<DnsEndPoint> Places { get; }

    /// <summary>Whether the newest connection speaks no TLS.</summary>
    public bool IsInClear { get; private set; }

    private DnsEndPoint Address => Places[_place % Places.Count];

    public void Add(PeerMessage message) => _sender?.Add(message);

    public void Flush() => _sender?.Flush();

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running;
        _stop.Dispose();
    }

    private async Task RunAsync()
    {
        var pause = FirstPause;
        while (!_stop.IsCancellationRequested)
        {
            var isReachable = false;
            try
            {
                using var socket = NewSocket();
                using var limit = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
                limit.CancelAfter(DialTimeout);
                await ConnectAsync(socket, Address, limit.Token);
                isReachable = true;
                if (await HandshakeAsync(socket, limit.Token) is { } stream)
                {
                    pause = FirstPause;
                    await using (stream)
                    {
                        await ServeAsync(stream);
                    }

                    _place--; // It is looked for there first.
                }
            }
            catch (Exception failure) when (failure is SocketException or IOException or OperationCanceledException)
            {
                Note(Describe(failure));
                if (!_stop.IsCancellationRequested)
                {
                    _host.DialFailed(_peer, isReachable);
                }
            }

            if (_inClear)
            {
                continue; // The peer has no certificate, so the next attempt, without TLS, starts at once.
            }

            _place++;
            await Task.Delay(pause, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            pause = pause * 2 > LongestPause ? LongestPause : pause * 2;
        }
    }

    /// <summary>
    /// A socket that notices within seconds that nothing reaches the peer; TCP alone waits longer and longer.
    /// </summary>
    private static Socket NewSocket()
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        if (OperatingSystem.IsLinux())
        {
            const int tcp = 6;
            const int userTimeout = 18; // TCP_USER_TIMEOUT of tcp(7), in milliseconds.
            socket.SetRawSocketOption(tcp, userTimeout, BitConverter.GetBytes((int)DialTimeout.TotalMilliseconds));
        }

        return socket;
    }

    /// <summary>Connects, and reports an impossible address as an <see cref="IOException"/>.</summary>
    private static async Task ConnectAsync(Socket socket, DnsEndPoint address, CancellationToken cancellation)
    {
        if (IPAddress.TryParse(address.Host, out var ip) && (ip.Equals(IPAddress.Any) || ip.Equals(IPAddress.IPv6Any)))
        {
            throw new IOException($"{address.Host} is a wildcard address, which cannot be connected to.");
        }

        try
        {
            await socket.ConnectAsync(address, cancellation);
        }
        catch (ArgumentException failure)
        {
            throw new IOException("that is not a valid host name.", failure);
        }
    }

    /// <summary>Exchanges handshakes. Returns null if either side rejects the connection.</summary>
    private async Task<Stream?> HandshakeAsync(Socket socket, CancellationToken cancellation)
    {
        var inClear = _inClear && !_host.RequiresTls;
        _inClear = false;
        Stream stream = new NetworkStream(socket);
        try
        {
            stream =
                inClear || _host.Certificates is not { } certificates
                    ? stream
                    : await PeerTls.DialAsync(stream, Address.Host, certificates, cancellation);
        }
        catch (AuthenticationException)
        {
            _inClear = !_host.RequiresTls;
            Note("it speaks no TLS.");
            _host.DialFailed(_peer, isReachable: true);
            return null;
        }

        IsInClear = stream is NetworkStream;
        var isGreeted = false;
        try
        {
            isGreeted = await GreetAsync(stream, cancellation);
            return isGreeted ? stream : null;
        }
        finally
        {
            if (!isGreeted)
            {
                await stream.DisposeAsync();
            }
        }
    }

    private async Task<bool> GreetAsync(Stream stream, CancellationToken stop)
    {
        var (hello, problem) = await GreetAsync(stream, _host.HelloTo(_peer), stop);
        problem ??= hello!.From.Value == _peer.Value ? null : $"member {hello.From} answers there.";
        if (problem is not null)
        {
            Note(problem);
            _host.DialFailed(_peer, isReachable: true);
            return false;
        }

        hello = hello! with { IsAuthenticated = stream is SslStream, IsResponse = true };
        return _host.Take(hello) is null && hello.From == _peer; // Why not is told there; a later life of the member gets its own connection.
    }

    /// <summary>Asks who is there, without taking part in anything.</summary>
    /// <returns>The handshake or the reason why there is none, and whether the TCP connection was accepted.</returns>
    /// <param name="certificates">Null to ask in clear.</param>
    public static async Task<(Hello? Hello, string? Problem, bool IsReachable)> AskAsync(
        DnsEndPoint address,
        Hello hello,
        MemberCertificates? certificates
    )
    {
        var isReachable = false;
        try
        {
            using var socket = NewSocket();
            using var limit = new CancellationTokenSource(DialTimeout);
            await ConnectAsync(socket, address, limit.Token);
            isReachable = true;
            await using Stream bare = new NetworkStream(socket);
            await using var stream = certificates is null
                ? bare
                : await PeerTls.DialAsync(bare, address.Host, certificates, limit.Token);
            var (answer, problem) = await GreetAsync(stream, hello, limit.Token);
            return (answer, problem, isReachable);
        }
        catch (AuthenticationException)
        {
            return (null, "it speaks no TLS.", isReachable);
        }
        catch (Exception failure) when (failure is SocketException or IOException or OperationCanceledException)
        {
            var problem = failure is OperationCanceledException ? "nobody answers there." : Describe(failure);
            return (null, problem, isReachable);
        }
    }

    /// <summary>Sends a handshake, and returns the response or the reason why there is none.</summary>
    private static async Task<(Hello? Hello, string? Problem)> GreetAsync(
        Stream stream,
        Hello hello,
        CancellationToken stop
    )
    {
        var greeting = new ByteWriter();
        HelloCodec.Write(greeting, hello);
        await stream.WriteAsync(greeting.WrittenMemory, stop);

        var pipe = PipeReader.Create(stream, new StreamPipeReaderOptions(leaveOpen: true));
        var (state, first) = await ReadFirstAsync(pipe, stop);
        await pipe.CompleteAsync();
        return state == FrameRead.Incomplete
            ? (null, "it closed the connection instead of greeting.")
            : HelloCodec.Read(first);
    }

    private void Reached()
    {
        if (_warned)
        {
            LogBack(_peer.Value, Address.Host, Address.Port);
        }
        else
        {
            LogConnected(_peer.Value, Address.Host, Address.Port);
        }

        _lastProblem = null;
        _warned = false;
    }

    private async Task ServeAsync(Stream stream)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
        var sender = new FrameSender(stream, _host.Metrics, ended);
        Reached();
        _sender = sender;
        _host.LinkUp(_peer);
        await WatchAsync(stream, ended);
        _sender = null;
        await sender.CloseAsync();
        _awaitedSince = _time.GetTimestamp();
        Note(Describe(sender.Failure ?? new OperationCanceledException()));
    }

    /// <summary>
    /// The peer never sends here after its greeting: whatever can be read means that the connection ends.
    /// </summary>
    private static async Task WatchAsync(Stream stream, CancellationTokenSource ended)
    {
        var nothing = new byte[1];
        try
        {
            await stream.ReadExactlyAsync(nothing, ended.Token);
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException)
        {
            // Either way the connection is over.
        }

        await ended.CancelAsync();
    }

    /// <summary>
    /// Reads the first frame. Incomplete: the other side closed before; malformed: the payload is empty.
    /// </summary>
    internal static async Task<(FrameRead State, byte[] Payload)> ReadFirstAsync(
        PipeReader pipe,
        CancellationToken stop
    )
    {
        while (true)
        {
            var read = await pipe.ReadAsync(stop);
            var received = read.Buffer;
            var state = FrameCodec.TryRead(ref received, out var payload);
            if (state == FrameRead.Incomplete && received.Length > HelloCodec.MaxBytes)
            {
                state = FrameRead.Malformed;
            }

            if (state != FrameRead.Incomplete || read.IsCompleted)
            {
                pipe.AdvanceTo(received.Start);
                return (state, state == FrameRead.Frame ? payload : []);
            }

            pipe.AdvanceTo(received.Start, received.End);
        }
    }

    private static string Describe(Exception failure) =>
        failure switch
        {
            IOException { InnerException: SocketException inner } => Describe(inner),
            SocketException { SocketErrorCode: SocketError.ConnectionRefused } => "nobody listens there yet.",
            SocketException socket => $"{socket.SocketErrorCode}.",
            OperationCanceledException => "the connection ended.",
            _ => failure.Message,
        };

    /// <summary>
    /// Tells once of a peer that is out of reach for a while; while the cluster is being formed that is nothing
    /// unusual.
    /// </summary>
    private void Note(string problem)
    {
        if (_stop.IsCancellationRequested)
        {
            return;
        }

        if (!_host.IsFormed)
        {
            _awaitedSince = _time.GetTimestamp();
        }

        var awaited = _time.GetElapsedTime(_awaitedSince);
        if (!_warned && awaited >= WarnAfter)
        {
            _warned = true;
            LogOutOfReach(_peer.Value, Address.Host, Address.Port, (int)awaited.TotalSeconds, problem);
        }
        else if (problem != _lastProblem)
        {
            LogNotConnected(_peer.Value, Address.Host, Address.Port, problem);
        }

        _lastProblem = problem;
    }

    [LoggerMessage(EventId = 1, Level = LogLevel.Debug, Message = "Connected to member {Peer} at {Host}:{Port}.")]
    private partial void LogConnected(int peer, string host, int port);

    [LoggerMessage(
        EventId = 2,
        Level = LogLevel.Debug,
        Message = "Not connected to member {Peer} at {Host}:{Port}: {Problem}"
    )]
    private partial void LogNotConnected(int peer, string host, int port, string problem);

    [LoggerMessage(
        EventId = 6,
        Level = LogLevel.Warning,
        Message = "Member {Peer} at {Host}:{Port} is out of reach for {Seconds} s: {Problem} It is dialed until it answers."
    )]
    private partial void LogOutOfReach(int peer, string host, int port, int seconds, string problem);

    [LoggerMessage(
        EventId = 7,
        Level = LogLevel.Information,
        Message = "Member {Peer} at {Host}:{Port} is reached again."
    )]
    private partial void LogBack(int peer, string host, int port);
}
