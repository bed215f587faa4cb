using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Ordo.CommandLine;
using Ordo.Systems.Sequencer.Core;
using Ordo.Systems.Shared.Hosting;
using Ordo.Systems.Shared.Peers;

namespace Ordo.Systems.Sequencer;

/// <summary>Connects a <see cref="SequencerNode"/> to its clients and its servers.</summary>
internal sealed class SequencerHost
{
    public const string ResponseLine = "And back to client";

    /// <summary>The sequencer's number in a handshake. A server's number is its port.</summary>
    public const int NodeNumber = 0;

    private const int InputBufferBytes = 256;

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
    private readonly PeerDialers<SequencerMessage> _servers;
    private readonly Action<string> _print;

    public SequencerHost(SequencerNode node, Journal journal, IEnumerable<IPEndPoint> servers, Action<string> print)
    {
        var peerOptions = SequencerWireFormat.CreatePeerOptions(
            NodeNumber,
            print,
            "The original server is not supported. Use 'ordo systems sequencer server'."
        );
        _servers = new PeerDialers<SequencerMessage>(
            peerOptions,
            servers.Select(server => (server.Port, new HostAndPort($"{server.Address}", server.Port)))
        );
        _loop = new NodeEventLoop<SequencerMessage>(node, journal, _servers.Send, print);
        _print = print;
    }

    /// <summary>Opens the client port.</summary>
    /// <exception cref="ListenException">The port is taken, or the address does not belong to this machine.</exception>
    public static SocketListener CreateClientListener(IPEndPoint address) =>
        new(address, MaxClients, maxHandlers: MaxClients);

    /// <summary>Accepts clients and sends the issued IDs to the servers, until canceled.</summary>
    public Task RunAsync(SocketListener clients, CancellationToken stop) =>
        TaskGroup.RunUntilAnyEndsAsync(
            [_loop.RunAsync, .. _servers.GetLoops(_loop), token => clients.RunAsync(ServeClientAsync, token)],
            stop
        );

    /// <summary>Discards the client's input. Closing with unread input would reset the connection.</summary>
    private static async Task DiscardClientInputAsync(Socket client)
    {
        // Usually the whole request has arrived by now, so the connection can be closed without waiting.
        var buffer = new byte[InputBufferBytes];
        var length = client.Available > 0 ? await client.ReceiveAsync(buffer, CancellationToken.None) : 0;
        if (buffer.AsSpan(0, length).SequenceEqual("get"u8))
        {
            return;
        }

        client.Shutdown(SocketShutdown.Send);
        using var timeout = new CancellationTokenSource(ClientCloseTimeout);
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
        await client.SendAsync(
            Encoding.ASCII.GetBytes(response.LastId.ToString(CultureInfo.InvariantCulture)),
            cancellation
        );
        _print(ResponseLine);
        await DiscardClientInputAsync(client);
    }
}
