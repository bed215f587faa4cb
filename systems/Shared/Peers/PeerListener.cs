using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Ordo.Systems.Shared.Core;
using Ordo.Systems.Shared.Hosting;

namespace Ordo.Systems.Shared.Peers;

/// <summary>A port that accepts one connection from the <see cref="PeerDialer{TMessage}"/> of each peer.</summary>
/// <remarks>The node is notified of a connection's end before it receives anything from the peer's next one.</remarks>
internal sealed class PeerListener<TMessage>(PeerOptions<TMessage> options, IPEndPoint address, IEnumerable<int> peers)
    : IDisposable
{
    public const int MaxConnections = 512;

    // There are more handlers than connections. At the connection limit, a handler is then still free to accept a new
    // connection, which displaces an older one.
    private readonly SocketListener _listener = new(address, MaxConnections, maxHandlers: 2 * MaxConnections);
    private readonly RejectionLog _rejections = new(options.ReportError, TimeProvider.System);
    private readonly ConcurrentDictionary<Address, AcceptedConnection> _connectionsByPeer = new();
    private readonly Dictionary<string, Address> _peersByHandshake = peers.ToDictionary(
        peer => PeerHandshake.FormatRequest(options.ProtocolName, peer, options.OwnNumber),
        Address.ForNode
    );

    /// <summary>What a caller that is not an Ordo server receives before its connection is closed.</summary>
    public ReadOnlyMemory<byte> ForeignCallerResponse { get; init; }

    /// <summary>Observes each message, and the address that it came from, before the node receives it.</summary>
    public Action<IPEndPoint, TMessage>? OnMessage { get; init; }

    /// <summary>Sends a message on the connection that a peer has opened. If there is none, it is lost.</summary>
    public void Reply(Address peer, TMessage message)
    {
        if (_connectionsByPeer.TryGetValue(peer, out var accepted))
        {
            accepted.Connection.Send(message);
        }
    }

    /// <summary>Accepts connections, and posts their messages and disconnects, until canceled.</summary>
    public Task RunAsync(NodeEventLoop<TMessage> loop, CancellationToken stop)
    {
        return _listener.RunAsync(ServeAsync, stop);

        async Task ServeAsync(Socket socket, InboundConnectionLimiter.Entry entry, CancellationToken cancellation)
        {
            await Task.Yield(); // A caller that never pauses must not hold up the accept loop.
            await using var stream = new NetworkStream(socket);
            if (await IdentifyPeerAsync(stream, cancellation) is { } peer)
            {
                entry.MarkActive();
                await RunConnectionAsync(peer, stream, loop, cancellation, stop);
            }
        }
    }

    public void Dispose() => _listener.Dispose();

    /// <summary>Returns the peer that the handshake names, or rejects the caller and returns null.</summary>
    private async Task<Address?> IdentifyPeerAsync(NetworkStream stream, CancellationToken cancellation)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(PeerHandshake.Timeout);
        var subject = $"Rejected the connection from {stream.Socket.RemoteEndPoint} to {stream.Socket.LocalEndPoint},";
        string? request;
        try
        {
            request = await PeerHandshake.ReadLineAsync(stream, timeout.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            _rejections.Report(
                subject,
                $"because it sent no handshake in {PeerHandshake.Timeout.TotalSeconds} seconds."
            );
            return null;
        }

        if (request is null)
        {
            _rejections.Report(subject, $"because it did not send Ordo's handshake. {options.ForeignPeerAdvice}");
            await RejectForeignCallerAsync(stream, timeout.Token);
            return null;
        }

        if (!_peersByHandshake.TryGetValue(request, out var peer))
        {
            _rejections.Report(subject, $"because its settings differ: '{request}'. Give all servers the same ones.");
            await PeerHandshake.WriteLineAsync(stream, PeerHandshake.Rejected, timeout.Token);
            return null;
        }

        return peer;
    }

    private async Task RejectForeignCallerAsync(NetworkStream stream, CancellationToken cancellation)
    {
        await stream.WriteAsync(ForeignCallerResponse, cancellation);

        // Closing the connection with unread input would reset it and discard the response.
        stream.Socket.Shutdown(SocketShutdown.Send);
        await stream.CopyToAsync(Stream.Null, cancellation);
    }

    private async Task RunConnectionAsync(
        Address peer,
        NetworkStream stream,
        NodeEventLoop<TMessage> loop,
        CancellationToken cancellation,
        CancellationToken stop
    )
    {
        var remoteAddress = (IPEndPoint)stream.Socket.RemoteEndPoint!;
        var accepted = await ReplaceConnectionAsync(peer, cancellation);
        try
        {
            // The peer sends no message before this response, so its connections cannot overtake each other.
            await PeerHandshake.WriteLineAsync(stream, PeerHandshake.Accepted, cancellation);
            await accepted.Connection.ExchangeMessagesAsync(stream, PostAsync, cancellation);
        }
        finally
        {
            // Only the server's stop may cancel this report. The eviction of the connection must not.
            await loop.PostDisconnectAsync(peer, stop);
            _connectionsByPeer.TryRemove(peer, out _);
            accepted.Ended.SetResult();
        }

        ValueTask PostAsync(TMessage message, CancellationToken token)
        {
            OnMessage?.Invoke(remoteAddress, message);
            return loop.PostMessageAsync(peer, message, token);
        }
    }

    /// <summary>Ends the peer's previous connection, which still looks open if the peer has lost power.</summary>
    private async Task<AcceptedConnection> ReplaceConnectionAsync(Address peer, CancellationToken cancellation)
    {
        var accepted = new AcceptedConnection(new PeerConnection<TMessage>(options));
        while (!_connectionsByPeer.TryAdd(peer, accepted))
        {
            if (_connectionsByPeer.TryGetValue(peer, out var previous))
            {
                previous.Connection.Close();
                await previous.Ended.Task.WaitAsync(cancellation);
            }
        }

        return accepted;
    }

    private sealed record AcceptedConnection(PeerConnection<TMessage> Connection)
    {
        /// <summary>Completes when the disconnect has been posted to the node.</summary>
        public TaskCompletionSource Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
