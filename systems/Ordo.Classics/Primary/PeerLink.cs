using System.Threading.Channels;
using Ordo.Classics.Core;
using Ordo.Classics.Core.Primary;
using Ordo.Classics.Hosting;

namespace Ordo.Classics.Primary;

/// <summary>Sends one server's messages to another server, in order and with one call at a time.</summary>
/// <remarks>
/// The link repeats nothing. It reports a failed call to the node, whose protocol recovers from lost messages. For a
/// foreign server, it translates updates to the published <c>update_id</c>.
/// </remarks>
internal sealed class PeerLink(int peer, Uri address, PeerProtocol protocol, NodeSettings settings, ServerLog log)
{
    private const int MaxQueuedMessages = 16_384;
    private const int MaxMessagesPerCall = 64;

    /// <summary>A foreign primary may serve one call at a time, and the original one takes a second for each.</summary>
    private static readonly TimeSpan ForeignPrimaryTimeout = TimeSpan.FromSeconds(30);

    private readonly Channel<Message> _messages = Channel.CreateBounded<Message>(MaxQueuedMessages);
    private PeerKind _kind;
    private long _lastPublishedId;
    private string? _lastRejection;

    private enum PeerKind
    {
        Unknown,
        Ordo,
        Foreign,
    }

    public bool IsForeign => _kind == PeerKind.Foreign;

    /// <summary>Queues a message. If the queue is full, the message is lost.</summary>
    public void Send(Message message) => _messages.Writer.TryWrite(message);

    public async Task RunAsync(NodeLoop<Message> loop, CancellationToken stop)
    {
        using var client = new XmlRpcClient(address);
        while (await _messages.Reader.WaitToReadAsync(stop))
        {
            try
            {
                await SendAsync(client, Dequeue(_kind == PeerKind.Ordo ? MaxMessagesPerCall : 1), loop, stop);
            }
            catch (Exception error) when (error is IOException or XmlRpcFaultException)
            {
                if (error is XmlRpcFaultException && error.Message != _lastRejection)
                {
                    _lastRejection = error.Message;
                    log.Error($"Server {peer} rejected a call of server {settings.Number}: {error.Message}");
                }

                // Another kind of server may come back on that port, but a foreign primary is not probed again.
                _kind = _kind == PeerKind.Foreign ? PeerKind.Foreign : PeerKind.Unknown;
                _lastPublishedId = 0;
                Dequeue(MaxQueuedMessages);
                await loop.OnDisconnectedAsync(Address.Node(peer), stop);
            }
        }
    }

    private List<Message> Dequeue(int maxCount)
    {
        List<Message> messages = [];
        while (messages.Count < maxCount && _messages.Reader.TryRead(out var message))
        {
            messages.Add(message);
        }

        return messages;
    }

    private async Task SendAsync(
        XmlRpcClient client,
        List<Message> batch,
        NodeLoop<Message> loop,
        CancellationToken stop
    )
    {
        if (batch is [ForeignInsertIntoQueue, ..])
        {
            await client.CallAsync(protocol.PublishedInsertIntoQueue(), ForeignPrimaryTimeout, stop);
            return;
        }

        // Heartbeats are also sent to a foreign server. Its faults show that it is still running, and still foreign.
        if (!IsForeign || batch is not [UpdateId { Requests.Count: > 0 }])
        {
            _kind = await CallOrdoServerAsync(client, batch, stop);
        }

        if (IsForeign)
        {
            await loop.ReceiveAsync(Address.Node(peer), new ForeignServerFound(), stop);
            if (batch is [UpdateId update] && (update.IsCommitted || update.Requester != peer))
            {
                await UpdateForeignServerAsync(client, update, stop);
                await loop.ReceiveAsync(Address.Node(peer), new UpdateAck(update.View, update.Id, update.Id), stop);
            }
        }
    }

    private async Task<PeerKind> CallOrdoServerAsync(XmlRpcClient client, List<Message> batch, CancellationToken stop)
    {
        try
        {
            batch.RemoveAll(message => message is ForeignInsertIntoQueue);
            await client.CallAsync(protocol.Encode(batch), settings.FailureTimeout, stop);
            return PeerKind.Ordo;
        }
        catch (XmlRpcFaultException fault) when (fault.Code != PeerProtocol.RejectedCode)
        {
            return PeerKind.Foreign;
        }
    }

    /// <summary>Calls <c>update_id</c> once for each new ID. A heartbeat needs it only after missed updates.</summary>
    private async Task UpdateForeignServerAsync(XmlRpcClient client, UpdateId update, CancellationToken stop)
    {
        for (var id = Math.Max(Math.Min(update.FirstId, update.Id), _lastPublishedId + 1); id <= update.Id; id++)
        {
            await client.CallAsync(PeerProtocol.PublishedUpdateId(id, update.Requester), settings.FailureTimeout, stop);
            _lastPublishedId = id;
        }
    }
}
