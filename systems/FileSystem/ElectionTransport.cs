using System.IO.Pipelines;
using System.Threading.Channels;
using Microsoft.AspNetCore.Connections;
using Ordo.Systems.FileSystem.Core;
using Ordo.Systems.Shared.Core;
using Ordo.Systems.Shared.Hosting;

namespace Ordo.Systems.FileSystem;

/// <summary>The server-to-server port, which carries the election.</summary>
/// <remarks>
/// A connection carries messages in one direction only, from the server that opened it. Each message names its sender.
/// The election tolerates lost messages, so a message is dropped if it cannot be queued or sent.
/// </remarks>
internal sealed class ElectionTransport(
    IReadOnlyList<FilesServerConfig> peers,
    NodeEventLoop<Message> loop,
    CancellationToken stop
)
{
    private const int MaxQueuedMessages = 64;

    /// <summary>
    /// How long an idle outgoing connection stays open. This is much shorter than the receiver's read timeout, so the
    /// sender closes the connection first.
    /// </summary>
    private static readonly TimeSpan OutgoingConnectionIdleTimeout = TimeSpan.FromSeconds(1);

    private readonly Dictionary<int, Channel<Message>> _sendQueuesByPeer = peers.ToDictionary(
        peer => peer.Number,
        _ => Channel.CreateBounded<Message>(MaxQueuedMessages)
    );

    public void EnqueueForPeer(int peer, ElectionMessage message) => _sendQueuesByPeer[peer].Writer.TryWrite(message);

    /// <summary>Sends queued messages in the background until the server stops.</summary>
    public void StartSending()
    {
        foreach (var peer in peers)
        {
            _ = RunSendLoopAsync(peer);
        }
    }

    /// <summary>
    /// Reads election messages from an incoming connection. Closes the connection if a message has another type or does
    /// not come from a peer.
    /// </summary>
    public async Task ServeConnectionAsync(ConnectionContext connection)
    {
        while (
            await PeerStream.ReadAsync(connection.Transport.Input, stop) is ElectionMessage message
            && _sendQueuesByPeer.ContainsKey(message.SenderRank.ServerNumber)
        )
        {
            KestrelHost.MarkConnectionActive(connection);
            await loop.PostMessageAsync(Address.ForNode(message.SenderRank.ServerNumber), message, stop);
        }
    }

    private async Task RunSendLoopAsync(FilesServerConfig peer)
    {
        var queue = _sendQueuesByPeer[peer.Number].Reader;
        while (await queue.WaitToReadAsync(stop))
        {
            try
            {
                await ConnectAndSendUntilIdleTimeoutAsync(peer, queue);
            }
            catch (Exception error) when (PeerStream.IsConnectionError(error))
            {
                while (queue.TryRead(out _))
                {
                    // Discard the queued messages, because they would be out of date when the peer is reachable again.
                }

                await loop.PostDisconnectAsync(Address.ForNode(peer.Number), stop);
            }
        }
    }

    private async Task ConnectAndSendUntilIdleTimeoutAsync(FilesServerConfig peer, ChannelReader<Message> queue)
    {
        await using var stream = await PeerStream.ConnectAsync(peer.Host, peer.ElectionPort, stop);
        using var idle = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var output = PipeWriter.Create(stream);

        // The peer sends nothing on this connection, so the read ends only if the connection does.
        var closed = stream.ReadAsync(new byte[1], idle.Token).AsTask();
        while (true)
        {
            idle.CancelAfter(OutgoingConnectionIdleTimeout);
            await PeerStream.WriteQueuedAsync(queue, output, idle.Token);
            await Task.WhenAny(closed, queue.WaitToReadAsync(idle.Token).AsTask());
            if (idle.IsCancellationRequested)
            {
                return;
            }

            if (closed.IsCompleted)
            {
                await idle.CancelAsync();
                throw new IOException("The peer closed the connection.", closed.Exception);
            }
        }
    }
}
