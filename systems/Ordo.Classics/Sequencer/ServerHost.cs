using System.Net;
using System.Net.Sockets;
using Ordo.Classics.Hosting;
using Ordo.Classics.Machine;
using Ordo.Classics.Machine.Sequencer;

namespace Ordo.Classics.Sequencer;

/// <summary>Connects a <see cref="ServerNode"/> to its port. Each connection carries one ID.</summary>
internal sealed class ServerHost
{
    private readonly NodeLoop<SequencerMessage> _loop;
    private readonly int _port;
    private readonly ConnectionTable _connections;
    private readonly Action<string> _print;

    private ServerHost(ServerNode node, Journal journal, int port, ConnectionTable connections, Action<string> print)
    {
        _loop = new NodeLoop<SequencerMessage>(node, journal, Respond, print);
        _port = port;
        _connections = connections;
        _print = print;
    }

    /// <summary>Creates a table with space for two full hold-back queues and a full window for each server.</summary>
    public static ConnectionTable CreateConnectionTable(int servers) =>
        new((2 * ServerNode.MaxHeldBack) + (servers * ServerProgress.MaxInFlight));

    /// <summary>Opens a server's journal and port, and runs the server until it is canceled.</summary>
    /// <remarks>If the server cannot start, the task has already failed when this method returns.</remarks>
    public static async Task RunAsync(
        IPEndPoint address,
        DataDirectory data,
        ConnectionTable connections,
        Action<string> print,
        CancellationToken stop
    )
    {
        using var journal = data.OpenServer(address.Port, out var node);

        // The limit exceeds the table's capacity, so silent connections are closed before they use up the handlers.
        using var listener = new Listener(address, maxHandlers: 2 * connections.Capacity);
        var host = new ServerHost(node, journal, address.Port, connections, print);
        print($"Listenning on server: {address.Port}"); // The original's spelling.
        await TaskGroup.RunAsync([host._loop.RunAsync, token => listener.RunAsync(host.ReceiveAsync, token)], stop);
    }

    private async Task ReceiveAsync(Socket connection, CancellationToken stop)
    {
        var sender = (IPEndPoint)connection.RemoteEndPoint!;
        var number = _connections.Add(connection);
        try
        {
            // The message has no terminator and the sender keeps the connection open, so one read is the message.
            var buffer = new byte[Wire.MaxMessageBytes];
            var length = await connection.ReceiveAsync(buffer, stop);
            if (Wire.ParseId(buffer.AsSpan(0, length)) is { } id)
            {
                _print($"Sequencer is sending request for port {_port} from  ('{sender.Address}', {sender.Port})");
                await _loop.ReceiveAsync(Address.Client(number), SequencerMessage.Broadcast(id), stop);
                return;
            }
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException or OperationCanceledException)
        {
            // The sender has left, the table has closed the connection, or the server is stopping.
        }

        _connections.Remove(number)?.Dispose();
    }

    private void Respond(Address to, SequencerMessage message)
    {
        using var connection = _connections.Remove(to.Number);
        if (connection is not null && message.Kind == SequencerMessageKind.Acknowledgment)
        {
            // This cannot block, because the send buffer is empty. If it fails, the sequencer sends the ID again.
            connection.Send(Wire.Encode(message.Id), SocketFlags.None, out _);
        }
    }
}
