using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Ordo.Classics.Core.Sequencer;
using Ordo.Classics.Hosting;
using Ordo.Systems.Hosting;

namespace Ordo.Classics.Sequencer;

/// <summary>Connects a <see cref="DeliveryServerNode"/> to its port. Each connection carries one ID.</summary>
internal sealed class DeliveryServerHost
{
    /// <summary>
    /// The maximum number of open connections. Every ID that waits in the hold-back queue keeps its connection open.
    /// The limit allows a full queue, plus equally many connections that have not sent an ID yet.
    /// </summary>
    public const int MaxConnections = 2 * DeliveryServerNode.MaxHoldBackQueueLength;

    private readonly NodeEventLoop<SequencerMessage> _loop;
    private readonly int _port;
    private readonly Action<string> _print;

    private DeliveryServerHost(DeliveryServerNode node, Journal journal, int port, Action<string> print)
    {
        _loop = new NodeEventLoop<SequencerMessage>(
            node,
            journal,
            send: (_, _) =>
                throw new UnreachableException(
                    "This server tried to send an unsolicited message. It may only respond to the sequencer's "
                        + "requests."
                ),
            print
        );
        _port = port;
        _print = print;
    }

    /// <summary>Opens a server's journal and port, and runs the server until the caller stops it.</summary>
    /// <remarks>If the server cannot start, the task has already failed when this method returns.</remarks>
    public static async Task RunAsync(
        IPEndPoint address,
        SequencerDataDirectory data,
        Action<string> print,
        CancellationToken stop
    )
    {
        using var journal = data.OpenJournalAndRestoreServer(address.Port, out var node);

        // Allow more handlers than connections. At the connection limit, the listener then still has a free handler. It
        // accepts the new connection and closes an older one.
        using var listener = new SocketListener(address, MaxConnections, maxHandlers: 2 * MaxConnections);
        var host = new DeliveryServerHost(node, journal, address.Port, print);
        print($"Listenning on server: {address.Port}"); // The spelling matches the original program's output.
        await TaskGroup.RunUntilAnyEndsAsync(
            [host._loop.RunAsync, token => listener.RunAsync(host.ServeConnectionAsync, token)],
            stop
        );
    }

    private async Task ServeConnectionAsync(
        Socket connection,
        InboundConnectionLimiter.Entry entry,
        CancellationToken cancellation
    )
    {
        // Treat the result of one read as the whole message. Nothing marks its end, because there is no terminator and
        // the sender keeps the connection open.
        var buffer = new byte[SequencerWireFormat.MaxMessageBytes];
        var length = await connection.ReceiveAsync(buffer, cancellation);
        if (SequencerWireFormat.ParseId(buffer.AsSpan(0, length)) is not { } id)
        {
            return;
        }

        entry.MarkActive();
        var sender = (IPEndPoint)connection.RemoteEndPoint!;
        _print($"Sequencer is sending request for port {_port} from  ('{sender.Address}', {sender.Port})");
        var response = await _loop.SubmitRequestAsync(SequencerMessage.Broadcast(id), cancellation);
        if (response.Kind == SequencerMessageKind.Acknowledgment)
        {
            await connection.SendAsync(SequencerWireFormat.EncodeId(response.Id), cancellation);
        }
    }
}
