using System.Diagnostics;
using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Ordo.Replication;
using Ordo.Replication.Wire;

namespace Ordo.EndToEnd.Tests.Failover;

/// <summary>
/// Relays peer connections from <see cref="Address"/> to the same ports of 127.0.0.1. It delays those from and to one
/// remote member, in both directions.
/// </summary>
internal sealed class SiteLink(int remoteMember, TimeSpan delay) : IDisposable
{
    public const string Address = "127.0.0.2";

    private readonly List<TcpListener> _listeners = [];
    private volatile bool _isCut;

    public void Listen(int port)
    {
        _listeners.Add(new TcpListener(IPAddress.Parse(Address), port));
        _listeners[^1].Start();
        _ = AcceptUntilDisposedAsync(_listeners[^1], port);
    }

    /// <summary>Drops all traffic of the remote member, including what is in flight.</summary>
    public void Cut() => _isCut = true;

    public void Dispose() => _listeners.ForEach(listener => listener.Dispose());

    private static async Task<Handshake> PeekHandshakeAsync(PipeReader reader)
    {
        while (await reader.ReadAsync() is { IsCompleted: false } read)
        {
            var buffer = read.Buffer;
            if (PeerFrameCodec.TryRead(ref buffer, out var payload) == FrameReadStatus.Complete)
            {
                reader.AdvanceTo(read.Buffer.Start);
                return HandshakeCodec.Read(payload).Handshake!;
            }

            reader.AdvanceTo(read.Buffer.Start, read.Buffer.End);
        }

        throw new EndOfStreamException();
    }

    private async Task AcceptUntilDisposedAsync(TcpListener listener, int port)
    {
        while (true)
        {
            _ = RelayAsync(await listener.AcceptTcpClientAsync(), port);
        }
    }

    private async Task RelayAsync(TcpClient accepted, int port)
    {
        using var client = accepted;
        using var server = new TcpClient();
        client.NoDelay = true;
        server.NoDelay = true;
        await server.ConnectAsync(IPAddress.Loopback, port);
        var reader = PipeReader.Create(client.GetStream());
        var handshake = await PeekHandshakeAsync(reader);
        var isRemote = handshake.From.Value == remoteMember || handshake.To.Value == remoteMember;
        await Task.WhenAny(
            ForwardAsync(reader.AsStream(), server.GetStream()),
            ForwardAsync(server.GetStream(), client.GetStream())
        );

        Task ForwardAsync(Stream from, Stream to) => isRemote ? ForwardLateAsync(from, to) : from.CopyToAsync(to);
    }

    private async Task ForwardLateAsync(Stream from, Stream to)
    {
        var inFlight = Channel.CreateUnbounded<(long SentAt, byte[] Bytes)>();
        var receiving = ReceiveAsync();
        await foreach (var (sentAt, bytes) in inFlight.Reader.ReadAllAsync())
        {
            while (Stopwatch.GetElapsedTime(sentAt) < delay)
            {
                await Task.Delay(1);
            }

            if (!_isCut)
            {
                await to.WriteAsync(bytes);
            }
        }

        await receiving;

        async Task ReceiveAsync()
        {
            try
            {
                var buffer = new byte[64 * 1024];
                while (await from.ReadAsync(buffer) is > 0 and var count)
                {
                    inFlight.Writer.TryWrite((Stopwatch.GetTimestamp(), buffer[..count]));
                }
            }
            finally
            {
                inFlight.Writer.Complete();
            }
        }
    }
}
