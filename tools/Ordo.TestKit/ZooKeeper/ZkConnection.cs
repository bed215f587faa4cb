using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using System.Threading.Channels;

namespace Ordo.TestKit.ZooKeeper;

/// <summary>
/// One connection to a ZooKeeper port. It never retries or reconnects. Requests can be
/// pipelined from any thread, and those that queue up share one socket write.
/// </summary>
/// <remarks>
/// A request fails with <see cref="IOException"/> if the connection closes before its reply. It fails with
/// <see cref="InvalidDataException"/> if the server sends a malformed frame or replies out of order.
/// </remarks>
public sealed class ZkConnection : IAsyncDisposable
{
    private const int EventXid = -1;
    private const int PingXid = -2;
    private const int AuthXid = -4;

    private readonly Stream _stream;
    private readonly Lock _lock = new();
    private readonly Channel<WatchedEvent> _events = Channel.CreateUnbounded<WatchedEvent>();
    private readonly TaskCompletionSource<ConnectResponse> _handshake = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );

    // Replies to pings and auth requests may overtake the others, so they have their own queues.
    private readonly Queue<PendingRequest> _requests = new();
    private readonly Queue<PendingRequest> _pings = new();
    private readonly Queue<PendingRequest> _auths = new();

    private ArrayBufferWriter<byte> _queued = new();
    private ArrayBufferWriter<byte> _sending = new();
    private bool _flushing;
    private int _lastXid;
    private long _received;
    private Exception? _failure;
    private ConnectResponse? _session;
    private Timer? _pingTimer;

    private ZkConnection(Stream stream)
    {
        _stream = stream;
        Closed = Task.Run(ReceiveAsync);
    }

    /// <summary>The server's reply to the connect request.</summary>
    public ConnectResponse Session => _session!;

    /// <summary>The highest zxid in any reply so far.</summary>
    public long LastZxid { get; private set; }

    /// <summary>The watch events. An event is available here before any later reply completes.</summary>
    public ChannelReader<WatchedEvent> Events => _events.Reader;

    /// <summary>Completes with the reason when the connection has closed.</summary>
    public Task<Exception> Closed { get; }

    /// <summary>The request that resumes this session on another connection.</summary>
    public ConnectRequest ResumeRequest =>
        new()
        {
            LastZxid = LastZxid,
            TimeoutMs = Session.TimeoutMs,
            SessionId = Session.SessionId,
            Password = Session.Password,
        };

    /// <summary>Connects and performs the handshake. If the session has expired, its ID in the reply is 0.</summary>
    /// <param name="ping">Whether to keep the session alive with three pings per timeout.</param>
    /// <param name="address">The address of the server. The default is the loopback address.</param>
    /// <exception cref="SocketException">Nothing listens on the port.</exception>
    /// <exception cref="IOException">The server closed the connection without a reply.</exception>
    public static async Task<ZkConnection> ConnectAsync(
        int port,
        ConnectRequest? request = null,
        bool ping = true,
        SslClientAuthenticationOptions? tls = null,
        IPAddress? address = null,
        CancellationToken cancellationToken = default
    )
    {
        request ??= new ConnectRequest();
        var connection = new ZkConnection(await OpenStreamAsync(port, tls, address, cancellationToken))
        {
            LastZxid = request.LastZxid,
        };
        try
        {
            connection.SendRaw(request.ToFrame());
            var session = await connection._handshake.Task.WaitAsync(cancellationToken);
            if (ping && session.TimeoutMs > 0)
                connection.StartPings(session.TimeoutMs / 3);
            return connection;
        }
        catch
        {
            await connection.DisposeAsync();
            throw;
        }
    }

    /// <summary>Opens a stream without a handshake, for callers that read and write the bytes themselves.</summary>
    public static async Task<Stream> OpenStreamAsync(
        int port,
        SslClientAuthenticationOptions? tls = null,
        IPAddress? address = null,
        CancellationToken cancellationToken = default
    )
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(address ?? IPAddress.Loopback, port, cancellationToken);
            var stream = new NetworkStream(socket, ownsSocket: true);
            if (tls is null)
                return stream;

            var secureStream = new SslStream(stream);
            await secureStream.AuthenticateAsClientAsync(tls, cancellationToken);
            return secureStream;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>Sends a four-letter command on a new connection and returns the server's text.</summary>
    public static async Task<string> SendCommandAsync(
        int port,
        string command,
        SslClientAuthenticationOptions? tls = null,
        CancellationToken cancellationToken = default
    )
    {
        await using var stream = await OpenStreamAsync(port, tls, address: null, cancellationToken);
        await stream.WriteAsync(Encoding.ASCII.GetBytes(command), cancellationToken);
        using var reader = new StreamReader(stream);
        return await reader.ReadToEndAsync(cancellationToken);
    }

    /// <summary>Sends a request after all earlier ones. An error code is returned in the reply, not thrown.</summary>
    public Task<ZkReply> SendAsync(ZkRequest request)
    {
        lock (_lock)
        {
            if (_failure is not null)
                return Task.FromException<ZkReply>(_failure);

            var pending = new PendingRequest(request.Xid ?? ++_lastXid, request.OpCode);
            GetQueue(pending.Xid).Enqueue(pending);
            Jute.WriteInt(_queued, 2 * sizeof(int) + request.Body.Length);
            Jute.WriteInt(_queued, pending.Xid);
            Jute.WriteInt(_queued, (int)request.OpCode);
            SendRaw(request.Body.Span);
            return pending.Task;
        }
    }

    /// <summary>Sends bytes as they are, and expects no reply.</summary>
    public void SendRaw(ReadOnlySpan<byte> bytes)
    {
        lock (_lock)
        {
            _queued.Write(bytes);
            if (_flushing)
                return;
            _flushing = true;
        }

        // The global queue runs the flush after the callers that are ready now, so their requests join this write.
        ThreadPool.UnsafeQueueUserWorkItem(connection => _ = connection.FlushAsync(), this, preferLocal: false);
    }

    /// <summary>Removes and returns the events that have arrived so far.</summary>
    public IReadOnlyList<WatchedEvent> DrainEvents()
    {
        List<WatchedEvent> events = [];
        while (Events.TryRead(out var next))
            events.Add(next);
        return events;
    }

    /// <summary>Drops the connection. The session remains until it is closed or expires.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_pingTimer is not null)
            await _pingTimer.DisposeAsync();
        await _stream.DisposeAsync();
        await Closed;
    }

    private void StartPings(int intervalMs) =>
        _pingTimer = new Timer(state => _ = SendAsync(ZkRequest.Ping()), null, intervalMs, intervalMs);

    private Queue<PendingRequest> GetQueue(int xid) =>
        xid switch
        {
            PingXid => _pings,
            AuthXid => _auths,
            _ => _requests,
        };

    private async Task FlushAsync()
    {
        try
        {
            while (SwapBuffers())
                await _stream.WriteAsync(_sending.WrittenMemory);
        }
        catch (Exception error) when (error is IOException or ObjectDisposedException)
        {
            // The receive loop reports the failure after it has read the server's last replies.
        }
    }

    private bool SwapBuffers()
    {
        lock (_lock)
        {
            _sending.ResetWrittenCount();
            (_queued, _sending) = (_sending, _queued);
            _flushing = _sending.WrittenCount > 0;
            return _flushing;
        }
    }

    private async Task<Exception> ReceiveAsync()
    {
        var input = PipeReader.Create(_stream, new StreamPipeReaderOptions(bufferSize: 16 * 1024));
        try
        {
            ReadResult result;
            do
            {
                result = await input.ReadAsync();
                input.AdvanceTo(HandleFrames(result.Buffer), result.Buffer.End);
            } while (!result.IsCompleted);
            return Fail(new IOException("The server closed the connection."));
        }
        catch (ObjectDisposedException error)
        {
            return Fail(new IOException("The client closed the connection.", error));
        }
        catch (Exception error)
        {
            return Fail(error);
        }
        finally
        {
            await input.CompleteAsync();
        }
    }

    /// <summary>Handles the complete frames in the buffer and returns the position after the last one.</summary>
    private SequencePosition HandleFrames(ReadOnlySequence<byte> buffer)
    {
        var reader = new SequenceReader<byte>(buffer);
        var consumed = buffer.Start;
        while (reader.TryReadBigEndian(out int length) && reader.TryReadExact(length, out var frame))
        {
            var fields = new JuteReader(frame.IsSingleSegment ? frame.FirstSpan : frame.ToArray());
            if (_session is null)
                HandleConnectResponse(fields);
            else
                HandleMessage(fields);
            consumed = reader.Position;
        }
        return consumed;
    }

    private void HandleConnectResponse(JuteReader reader)
    {
        _session = new ConnectResponse(
            ProtocolVersion: reader.ReadInt(),
            TimeoutMs: reader.ReadInt(),
            SessionId: reader.ReadLong(),
            Password: reader.ReadBuffer() ?? [],
            ReadOnly: reader.Remaining > 0 ? reader.ReadBool() : null
        );
        reader.EnsureEnd();
        _handshake.SetResult(_session);
    }

    private void HandleMessage(JuteReader reader)
    {
        var order = ++_received;
        var xid = reader.ReadInt();
        var zxid = reader.ReadLong();
        var error = (ZkError)reader.ReadInt();
        if (xid == EventXid)
        {
            var type = (EventType)reader.ReadInt();
            _events.Writer.TryWrite(new(order, zxid, type, State: reader.ReadInt(), Path: reader.ReadString()));
            reader.EnsureEnd();
            return;
        }

        lock (_lock)
        {
            var queue = GetQueue(xid);
            if (!queue.TryPeek(out var pending) || pending.Xid != xid)
                throw new InvalidDataException($"Unexpected reply with xid {xid} and error code {error}.");

            var reply = new ZkReply
            {
                Order = order,
                Xid = xid,
                Zxid = zxid,
                OpCode = pending.OpCode,
                Error = error,
            };
            if (error == ZkError.Ok)
            {
                reply.ReadBody(ref reader);
                reader.EnsureEnd();
            }
            LastZxid = Math.Max(LastZxid, zxid);
            queue.Dequeue().SetResult(reply);
        }
    }

    private Exception Fail(Exception reason)
    {
        lock (_lock)
        {
            _failure = reason;
            foreach (var pending in _requests.Concat(_pings).Concat(_auths))
                pending.SetException(reason);
        }
        _handshake.TrySetException(reason);
        _events.Writer.Complete();
        return reason;
    }

    private sealed class PendingRequest(int xid, OpCode opCode)
        : TaskCompletionSource<ZkReply>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public int Xid => xid;

        public OpCode OpCode => opCode;
    }
}
