using System.Threading.Channels;
using Ordo.Classics.Core;
using Ordo.Classics.Core.Primary;
using Ordo.Classics.Hosting;

namespace Ordo.Classics.Primary;

/// <summary>Sends one server's messages to another server, in order and with one call at a time.</summary>
/// <remarks>
/// The link never retries. It reports a failed call to the node, whose protocol recovers from lost messages. If the
/// peer is a legacy server, which runs the original course project's code, the link translates updates to that
/// project's <c>update_id</c> call.
/// </remarks>
internal sealed class PeerLink(
    int peer,
    Uri address,
    XmlRpcPeerMessageCodec protocol,
    IdServerNodeSettings settings,
    ServerLogger log
)
{
    private const int MaxQueuedMessages = 16_384;
    private const int MaxMessagesPerCall = 64;

    /// <summary>
    /// The timeout of a call to a primary that runs the original project's code. The timeout is long, because such a
    /// primary may serve one call at a time and take a second for each.
    /// </summary>
    private static readonly TimeSpan LegacyPrimaryCallTimeout = TimeSpan.FromSeconds(30);

    private readonly Channel<Message> _sendQueue = Channel.CreateBounded<Message>(MaxQueuedMessages);
    private PeerKind _peerKind;
    private long _lastIdSentToLegacyPeer;
    private string? _lastLoggedPeerFault;

    private enum PeerKind
    {
        Unknown,
        Ordo,
        Legacy,
    }

    public bool IsLegacyPeer => _peerKind == PeerKind.Legacy;

    /// <summary>Queues a message. If the queue is full, the message is lost.</summary>
    public void Send(Message message) => _sendQueue.Writer.TryWrite(message);

    public async Task RunAsync(NodeEventLoop<Message> loop, CancellationToken stop)
    {
        using var client = new XmlRpcClient(address);
        while (await _sendQueue.Reader.WaitToReadAsync(stop))
        {
            try
            {
                await SendBatchAsync(
                    client,
                    DequeueBatch(_peerKind == PeerKind.Ordo ? MaxMessagesPerCall : 1),
                    loop,
                    stop
                );
            }
            catch (Exception error) when (error is IOException or XmlRpcFaultException)
            {
                if (error is XmlRpcFaultException && error.Message != _lastLoggedPeerFault)
                {
                    _lastLoggedPeerFault = error.Message;
                    log.Error($"Server {peer} rejected a call from server {settings.ServerNumber}: {error.Message}");
                }

                // Forget which implementation the peer runs, because it may restart as a different one. However, keep
                // remembering a peer that runs the original course project's code. If that peer is the primary, this
                // server makes no call that would identify it again.
                _peerKind = _peerKind == PeerKind.Legacy ? PeerKind.Legacy : PeerKind.Unknown;
                _lastIdSentToLegacyPeer = 0;
                DequeueBatch(MaxQueuedMessages);
                await loop.PostDisconnectAsync(Address.ForNode(peer), stop);
            }
        }
    }

    private List<Message> DequeueBatch(int maxCount)
    {
        List<Message> messages = [];
        while (messages.Count < maxCount && _sendQueue.Reader.TryRead(out var message))
        {
            messages.Add(message);
        }

        return messages;
    }

    private async Task SendBatchAsync(
        XmlRpcClient client,
        List<Message> batch,
        NodeEventLoop<Message> loop,
        CancellationToken stop
    )
    {
        if (batch is [LegacyInsertIntoQueueMessage, ..])
        {
            await client.CallAsync(protocol.CreateLegacyInsertIntoQueueCall(), LegacyPrimaryCallTimeout, stop);
            return;
        }

        // Send heartbeats even to a server that runs the original course project's code. Such a server answers with an
        // XML-RPC fault, which shows that the server is running and has not been replaced by an Ordo server.
        if (!IsLegacyPeer || batch is not [UpdateIdMessage { RequestIds.Count: > 0 }])
        {
            _peerKind = await SendAndDetectPeerKindAsync(client, batch, stop);
        }

        if (IsLegacyPeer)
        {
            await loop.PostMessageAsync(Address.ForNode(peer), new LegacyServerDetected(), stop);
            if (batch is [UpdateIdMessage update] && (update.IsCommitted || update.RequestingServerNumber != peer))
            {
                await UpdateLegacyServerAsync(client, update, stop);
                await loop.PostMessageAsync(
                    Address.ForNode(peer),
                    new UpdateAck(update.View, update.LastAssignedId, update.LastAssignedId),
                    stop
                );
            }
        }
    }

    private async Task<PeerKind> SendAndDetectPeerKindAsync(
        XmlRpcClient client,
        List<Message> batch,
        CancellationToken stop
    )
    {
        try
        {
            batch.RemoveAll(message => message is LegacyInsertIntoQueueMessage);
            await client.CallAsync(protocol.Encode(batch), settings.FailureTimeout, stop);
            return PeerKind.Ordo;
        }
        catch (XmlRpcFaultException fault) when (fault.Code != XmlRpcPeerMessageCodec.RejectedFaultCode)
        {
            return PeerKind.Legacy;
        }
    }

    /// <summary>
    /// Calls <c>update_id</c> on a server of the original project, once for each new ID. A heartbeat causes a call only
    /// if the server may have missed the latest ID.
    /// </summary>
    private async Task UpdateLegacyServerAsync(XmlRpcClient client, UpdateIdMessage update, CancellationToken stop)
    {
        for (
            var id = Math.Max(Math.Min(update.FirstIssuedId, update.LastAssignedId), _lastIdSentToLegacyPeer + 1);
            id <= update.LastAssignedId;
            id++
        )
        {
            await client.CallAsync(
                XmlRpcPeerMessageCodec.CreateLegacyUpdateIdCall(id, update.RequestingServerNumber),
                settings.FailureTimeout,
                stop
            );
            _lastIdSentToLegacyPeer = id;
        }
    }
}
