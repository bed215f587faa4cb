using Ordo.Server.Runtime;

namespace Ordo.Server.ZooKeeper;

/// <summary>Serves a client between the handshake and its token. Nothing here touches the log or the tree.</summary>
internal sealed class Login(ZooKeeperSession session, PacketTransport transport, Flow anonymous)
{
    private const int MaxPacketBytes = 16 * 1024;

    /// <summary>Limits the work for a client, and the replies that it can leave unread.</summary>
    private const int MaxRequests = 100;

    /// <summary>The memory for each byte of an auth request: the packet, its strings, and their parts.</summary>
    private const int MemoryPerAuthByte = 5;

    private ZooKeeperClient Client => session.Client;

    /// <summary>Answers requests until the client has authenticated as an Ordo user.</summary>
    /// <returns>The xid of the successful request. Answer it once the session is attached.</returns>
    /// <exception cref="DisconnectException">The client has failed to authenticate.</exception>
    public async Task<int> WaitForTokenAsync()
    {
        for (var count = 0; count < MaxRequests; count++)
        {
            await anonymous.WaitForTurn();
            var header = await transport.ReadHeaderAsync(MaxPacketBytes);
            Client.Statistics.OnRequest();
            var error = header.Type == OpCode.Auth ? await AuthenticateAsync(header) : await DenyAsync(header);
            if (error == ZooKeeperError.Ok && Client.Access is not null)
            {
                return header.Xid;
            }

            await ReplyAsync(header.Xid, error);
            if (error == ZooKeeperError.AuthFailed || header.Type == OpCode.CloseSession)
            {
                break;
            }
        }

        throw new DisconnectException("The client has not sent valid credentials.");
    }

    public async Task ReplyAsync(int xid, ZooKeeperError error)
    {
        Client.Statistics.OnReply();
        await transport.WriteReplyAsync(xid, zxid: 0, error, body: default);
        await transport.FlushAsync();
    }

    private async Task<ZooKeeperError> AuthenticateAsync(RequestHeader header)
    {
        // A flood cannot lock out real clients, because the pool evicts the largest and oldest requests.
        using var memory = Client.OpenReservation(anonymous.Memory, anonymous);
        memory.Add(MemoryPerAuthByte * header.BodyBytes);
        var request = new JuteReader(await transport.ReadAsync(header.BodyBytes));
        return await Client.AuthenticateAsync(request) ? ZooKeeperError.Ok : ZooKeeperError.AuthFailed;
    }

    private async Task<ZooKeeperError> DenyAsync(RequestHeader header)
    {
        // Client libraries ignore an error from these requests. The client would wait for events that never come, or
        // rely on ephemeral nodes whose session is running out.
        if (header.Type is OpCode.SetWatches or OpCode.SetWatches2 || (header.Type == OpCode.Ping && session.IsResumed))
        {
            throw new DisconnectException($"The client has sent the request {header.Type} before its credentials.");
        }

        await transport.SkipAsync(header.BodyBytes);
        return ZooKeeperError.NoAuth;
    }
}
