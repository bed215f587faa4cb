using System.Buffers.Binary;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Ordo.TestKit.ZooKeeper;

namespace Ordo.FaultInjector.Hostile;

/// <summary>
/// Sends ZooKeeper requests, or raw bytes to any port. After one request has failed, all others fail.
/// </summary>
internal sealed class SocketConnection(Scene scene, Ports member, string role, Behavior behavior) : HostileConnection
{
    private const int EventXid = -1;
    private const int ReplyHeaderBytes = 16;

    private readonly Socket _socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp)
    {
        NoDelay = true,
        LingerState = new LingerOption(enable: true, seconds: 0), // A closed connection frees its port at once.
    };
    private readonly Lock _lock = new();
    private readonly byte[] _header = new byte[sizeof(int) + ReplyHeaderBytes];
    private Stream _stream = Stream.Null;
    private Task? _lastWrite;
    private Task _lastRead = Task.CompletedTask;

    public override Task OpenAsync(Payload payload) => _lastWrite = ConnectAsync(payload, CancellationToken.None);

    public override bool IsUsableAfter(Answer answer) => answer.Verdict is not (Verdict.Open or Verdict.Dropped);

    public override void Dispose()
    {
        _socket.Dispose();
        _stream.Dispose();
    }

    protected override Task<Answer> ExchangeAsync(Payload payload, CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            _lastWrite = WriteAsync(_lastWrite ?? ConnectAsync(payload, cancellationToken), payload, cancellationToken);
            var read = ReadAsync(Task.WhenAll(_lastRead, _lastWrite), payload, cancellationToken);
            _lastRead = read;
            return read;
        }
    }

    private async Task ConnectAsync(Payload payload, CancellationToken cancellationToken)
    {
        if (behavior == Behavior.NeverRead)
        {
            // Small segments keep the member's send buffer small too, so that its writes block early.
            const int TcpMaxSegment = 2;
            _socket.SetRawSocketOption((int)ProtocolType.Tcp, TcpMaxSegment, BitConverter.GetBytes(1_400));
            _socket.ReceiveBufferSize = 4_096;
            _socket.SendBufferSize = 4_096;
        }

        var port = payload is PortPayload raw ? raw.SelectPort(member) : member.ZooKeeper;
        await _socket.ConnectAsync(IPAddress.Loopback, port, cancellationToken);
        _stream = new NetworkStream(_socket);
        if (payload is not PortPayload { UsesTls: false })
        {
            var secureStream = new SslStream(_stream);
            _stream = secureStream;
            await secureStream.AuthenticateAsClientAsync(scene.CreateTlsOptions(), cancellationToken);
        }

        if (payload is ZooKeeperPayload { Session: var session })
        {
            // Short sessions leave less behind for the next attack, but a blocked connection cannot renew its session.
            session ??= new ConnectRequest { TimeoutMs = behavior == Behavior.NeverRead ? 30_000 : 6_000 };
            await _stream.WriteAsync(session.ToFrame(), cancellationToken);
            await ReadReplyAsync(cancellationToken);
            if (role != Roles.Anonymous)
            {
                await _stream.WriteAsync(ZooKeeperTargets.ToFrame(scene.CreateLogin(role)), cancellationToken);
                await ReadReplyAsync(cancellationToken);
            }
        }
    }

    private async Task WriteAsync(Task previous, Payload payload, CancellationToken cancellationToken)
    {
        await previous;
        if (payload.Bytes.Length == 0)
        {
            return;
        }

        if (behavior == Behavior.NeverFinish)
        {
            await _stream.WriteAsync(payload.Bytes.AsMemory(..^1), cancellationToken);
            await DrainAsync(_stream, cancellationToken);
            throw new EndOfStreamException();
        }

        const int UnreadRepliesPerWrite = 20;
        for (var i = 0; i < (behavior == Behavior.NeverRead ? UnreadRepliesPerWrite : 1); i++)
        {
            await _stream.WriteAsync(payload.Bytes, cancellationToken);
        }
    }

    private async Task<Answer> ReadAsync(Task previous, Payload payload, CancellationToken cancellationToken)
    {
        await previous;
        if (behavior == Behavior.NeverRead)
        {
            await Task.Delay(Timeout.Infinite, cancellationToken);
        }

        return payload is PortPayload
            ? new Answer(Verdict.Dropped, await DrainAsync(_stream, cancellationToken))
            : await ReadReplyAsync(cancellationToken);
    }

    /// <summary>Reads packets up to the first that is not a watch event.</summary>
    private async Task<Answer> ReadReplyAsync(CancellationToken cancellationToken)
    {
        long total = 0;
        do
        {
            await _stream.ReadExactlyAsync(_header, cancellationToken);
            var length = BinaryPrimitives.ReadInt32BigEndian(_header);
            total += length;
            for (var rest = length - ReplyHeaderBytes; rest > 0; rest -= Discarded.Length)
            {
                await _stream.ReadExactlyAsync(Discarded, 0, Math.Min(rest, Discarded.Length), cancellationToken);
            }
        } while (BinaryPrimitives.ReadInt32BigEndian(_header.AsSpan(sizeof(int))) == EventXid);

        var code = BinaryPrimitives.ReadInt32BigEndian(_header.AsSpan(^sizeof(int)));
        var verdict = (ZkError)code switch
        {
            ZkError.Ok => Verdict.Accepted,
            ZkError.NoAuth => Verdict.Denied,
            _ => Verdict.Rejected,
        };
        return new Answer(verdict, total, code);
    }
}
