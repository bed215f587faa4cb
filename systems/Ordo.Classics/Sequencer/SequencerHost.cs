using System.Net;
using System.Net.Sockets;
using Ordo.Classics.Core;
using Ordo.Classics.Core.Sequencer;
using Ordo.Classics.Hosting;
using Ordo.CommandLine;
using Ordo.Systems.Hosting;

namespace Ordo.Classics.Sequencer;

/// <summary>Connects a <see cref="SequencerNode"/> to its clients and its servers.</summary>
internal sealed class SequencerHost
{
    /// <summary>How many clients are served at once. Further ones wait in the listen backlog.</summary>
    /// <remarks>
    /// Clients use at most half of the process's limit of incoming connections. At that limit, the process closes a
    /// connection from the largest group (see <see cref="InboundConnectionLimiter"/>). A flood on another port
    /// therefore closes its own connections, not those of clients.
    /// </remarks>
    private static readonly int MaxClients = Math.Min(4096, InboundConnectionLimiter.Shared.Capacity / 2);

    /// <summary>How long a client may keep its connection after the response.</summary>
    private static readonly TimeSpan ClientCloseTimeout = TimeSpan.FromSeconds(1);

    private readonly NodeEventLoop<SequencerMessage> _loop;
    private readonly Dictionary<long, IssuedIdSender> _idSendersByServerPort;
    private readonly Action<string> _print;

    public SequencerHost(SequencerNode node, Journal journal, IEnumerable<IPEndPoint> servers, Action<string> print)
    {
        _loop = new NodeEventLoop<SequencerMessage>(node, journal, SendToServer, print);
        _idSendersByServerPort = servers.ToDictionary(
            server => (long)server.Port,
            server => new IssuedIdSender(server, _loop, print)
        );
        _print = print;
    }

    /// <summary>
    /// Returns how many unacknowledged IDs each server may have. Every such ID holds a connection open, and together
    /// they may use at most half of the process's connection limit.
    /// </summary>
    /// <exception cref="CommandException">The process may not open enough files.</exception>
    public static int ComputeSendWindowSize(int serverCount)
    {
        // Each server in this process needs three file descriptors for its port and its journal. Require twice as many,
        // because half of the descriptors are reserved for sending IDs.
        FileDescriptorLimit.EnsureSufficient(connectionCount: 6 * serverCount, serverCount);
        return Math.Min(
            ServerDeliveryProgress.MaxInFlightIds,
            InboundConnectionLimiter.Shared.Capacity / 2 / serverCount
        );
    }

    /// <summary>Opens the client port.</summary>
    /// <exception cref="ListenException">The port is taken, or the address does not belong to this machine.</exception>
    public static SocketListener CreateClientListener(IPEndPoint address) =>
        new(address, MaxClients, maxHandlers: MaxClients);

    /// <summary>Accepts clients and sends the issued IDs to the servers, until canceled.</summary>
    public Task RunAsync(SocketListener clients, CancellationToken stop)
    {
        _print("Sequencer is now accepting connections...");
        var senders = _idSendersByServerPort.Values.Select(sender => (Func<CancellationToken, Task>)sender.RunAsync);
        return TaskGroup.RunUntilAnyEndsAsync(
            [_loop.RunAsync, .. senders, token => clients.RunAsync(ServeClientAsync, token)],
            stop
        );
    }

    /// <summary>Discards the client's input. Closing with unread input would reset the connection.</summary>
    private static async Task DiscardClientInputAsync(Socket client)
    {
        using var timeout = new CancellationTokenSource(ClientCloseTimeout);
        var buffer = new byte[SequencerWireFormat.MaxMessageBytes];
        while (await client.ReceiveAsync(buffer, timeout.Token) > 0)
        {
            await Task.Yield(); // A client that floods its connection must not occupy a thread.
        }
    }

    /// <summary>Serves a client. The connection itself is the request, because some clients send nothing.</summary>
    private async Task ServeClientAsync(
        Socket client,
        InboundConnectionLimiter.Entry entry,
        CancellationToken cancellation
    )
    {
        entry.MarkActive();
        var from = (IPEndPoint)client.RemoteEndPoint!;
        _print($"Getid Req Received from client {from.Port} {from.Address}");
        var response = await _loop.SubmitRequestAsync(SequencerMessage.Request, cancellation);
        await client.SendAsync(SequencerWireFormat.EncodeId(response.Id), cancellation);
        _print("And back to client");

        // The sequencer closes first, because the side that closes first enters TIME_WAIT. On the client's side, that
        // state would use up ephemeral ports.
        client.Shutdown(SocketShutdown.Send);
        await DiscardClientInputAsync(client);
    }

    private void SendToServer(Address to, SequencerMessage message) =>
        _idSendersByServerPort[to.Number].EnqueueId(message.Id);
}
