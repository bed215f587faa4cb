using System.Net;
using System.Text;
using Microsoft.AspNetCore.Connections;
using Ordo.Systems.PrimarySequencer.Core;
using Ordo.Systems.Shared.Core;
using Ordo.Systems.Shared.Hosting;

namespace Ordo.Systems.PrimarySequencer;

/// <summary>Accepts the connection of each other server's <see cref="PeerLink"/>, and posts its messages.</summary>
internal sealed class PeerListener(
    int number,
    PrimaryBackupConfig config,
    PeerHandshake handshake,
    NodeEventLoop<Message> loop,
    ServerLogger log
)
{
    public async Task<KestrelHost> ListenAsync(CancellationToken stop)
    {
        var host = new KestrelHost();
        var stopping = host.StoppingToken;
        var address = new IPEndPoint(config.ListenAddress, config.GetPeerPort(number));
        host.ListenTcp(address, connection => HandleConnectionAsync(connection, stopping));
        await host.StartAsync(stop);
        return host;
    }

    private async Task HandleConnectionAsync(ConnectionContext connection, CancellationToken stopping)
    {
        try
        {
            var line = await PeerHandshake.ReadLineAsync(connection.Transport.Input, stopping);
            if (PeerHandshake.IsForeign(line))
            {
                await RejectForeignCallerAsync(connection, stopping);
                return;
            }

            // A server with other settings also gets the response, so that it can report the mismatch.
            await connection.Transport.Output.WriteAsync(handshake.Encode(), stopping);
            if (handshake.IdentifyPeer(line) is { } peer)
            {
                await ReceiveMessagesAsync(peer, connection, stopping);
            }
        }
        catch (FormatException error)
        {
            log.Error($"Server {number} received an invalid message from {connection.RemoteEndPoint}. {error.Message}");
        }
        catch (Exception error) when (error is IOException or OperationCanceledException)
        {
            // The peer has gone, or this server is stopping. The sending end reports a broken connection to its node.
        }
    }

    private async Task ReceiveMessagesAsync(int peer, ConnectionContext connection, CancellationToken stopping)
    {
        var input = connection.Transport.Input;
        while (true)
        {
            KestrelHost.MarkConnectionActive(connection);
            var result = await input.ReadAsync(stopping);
            var buffer = result.Buffer;
            while (PeerMessageCodec.ReadFrame(ref buffer, config.ServerCount) is { } message)
            {
                await loop.PostMessageAsync(Address.ForNode(peer), message, stopping);
            }

            input.AdvanceTo(buffer.Start, buffer.End);
            if (result.IsCompleted)
            {
                return;
            }
        }
    }

    /// <summary>Responds with an XML-RPC fault, which an original server or a misdirected client can display.</summary>
    private async Task RejectForeignCallerAsync(ConnectionContext connection, CancellationToken stopping)
    {
        var reason =
            "This port accepts only Ordo servers. Servers of the original project cannot join the cluster. "
            + $"To request an ID, use port {config.GetClientPort(number)}.";
        var body = XmlRpc.WriteFault(new XmlRpcFaultException(reason));
        var header = $"HTTP/1.0 200 OK\r\nContent-Type: {XmlRpc.ContentType}\r\nContent-Length: {body.Length}\r\n\r\n";
        byte[] response = [.. Encoding.ASCII.GetBytes(header), .. body];
        await connection.Transport.Output.WriteAsync(response, stopping);

        // Let the caller close the connection. Closing it with unread input would reset it and discard the response.
        await connection.Transport.Input.CopyToAsync(Stream.Null, stopping);
    }
}
