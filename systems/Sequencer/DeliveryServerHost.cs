using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Ordo.Systems.Sequencer.Core;
using Ordo.Systems.Shared.Core;
using Ordo.Systems.Shared.Hosting;

namespace Ordo.Systems.Sequencer;

/// <summary>Connects a <see cref="DeliveryServerNode"/> to its port.</summary>
internal sealed class DeliveryServerHost
{
    /// <summary>The sequencer needs one connection. The rest keeps stray connections from displacing it.</summary>
    public const int MaxConnections = 256;

    private readonly ConcurrentDictionary<Address, ChannelWriter<SequencerMessage>> _outboxesByConnection = new();
    private readonly NodeEventLoop<SequencerMessage> _loop;
    private readonly int _port;
    private readonly Action<string> _print;
    private int _lastConnectionNumber;

    private DeliveryServerHost(DeliveryServerNode node, Journal journal, int port, Action<string> print)
    {
        _loop = new NodeEventLoop<SequencerMessage>(node, journal, Send, print);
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
        using var journal = data.OpenServer(address.Port, out var node);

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
        Socket socket,
        InboundConnectionLimiter.Entry entry,
        CancellationToken cancellation
    )
    {
        var sender = (IPEndPoint)socket.RemoteEndPoint!;
        var connection = new PeerConnection(socket);
        if (!await connection.TryReceiveHandshakeAsync(cancellation))
        {
            _print(
                $"Rejected the connection from {sender} to server {_port}, because it did not send Ordo's "
                    + "handshake. The original sequencer is not supported. Use 'ordo systems sequencer up'."
            );
            return;
        }

        entry.MarkActive();
        await connection.SendHandshakeAsync(cancellation);
        var broadcastLine = $"Sequencer is sending request for port {_port} from  ('{sender.Address}', {sender.Port})";
        var address = Address.ForNode(Interlocked.Increment(ref _lastConnectionNumber));
        var outbox = PeerConnection.CreateOutbox();
        _outboxesByConnection[address] = outbox.Writer;
        try
        {
            await connection.ExchangeMessagesAsync(outbox.Reader, OnMessageAsync, cancellation);
        }
        finally
        {
            _outboxesByConnection.TryRemove(address, out _);
        }

        ValueTask OnMessageAsync(SequencerMessage message, CancellationToken token)
        {
            if (message.Kind == SequencerMessageKind.Broadcast)
            {
                _print(broadcastLine);
            }

            return _loop.PostMessageAsync(address, message, token);
        }
    }

    private void Send(Address to, SequencerMessage message)
    {
        if (_outboxesByConnection.TryGetValue(to, out var outbox))
        {
            outbox.TryWrite(message);
        }
    }
}
