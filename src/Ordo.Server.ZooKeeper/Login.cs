using Ordo.Server.FlowControl;
using Ordo.StateMachine;

namespace Ordo.Server.ZooKeeper;

/// <summary>Serves a client between the handshake and its token. Nothing here touches the log or the tree.</summary>
/// <remarks>
/// After a reconnect, some libraries send their queued requests before their credentials. The requests of a resumed
/// session are therefore deferred briefly. If the token follows, they are executed as if they had arrived after it.
/// </remarks>
internal sealed class Login(ZooKeeperSession session, PacketTransport transport, Flow anonymous, TimeProvider clock)
{
    /// <summary>Limits each packet, and the bodies of all deferred requests together.</summary>
    private const int MaxPacketBytes = 16 * 1024;

    /// <summary>Limits the work for a client, and the replies that it can leave unread.</summary>
    private const int MaxRequests = 100;

    /// <summary>The memory for each byte of an auth request: the packet, its strings, and their parts.</summary>
    private const int MemoryPerAuthByte = 5;

    /// <summary>Deferred requests are denied when the client has sent nothing more for this long.</summary>
    private static readonly TimeSpan MaxPauseBeforeToken = TimeSpan.FromMilliseconds(500);

    private readonly List<(RequestHeader Header, byte[] Body)> _deferred = [];

    private ZooKeeperClient Client => session.Client;

    /// <summary>Answers requests until the client has authenticated as an Ordo user.</summary>
    /// <returns>The xid of the successful request. Answer it once the session is attached.</returns>
    /// <exception cref="DisconnectException">The client has failed to authenticate.</exception>
    public async Task<int> WaitForTokenAsync()
    {
        for (var count = 0; count < MaxRequests; count++)
        {
            await anonymous.WaitForTurn();
            var header = await ReadHeaderAsync();
            if (header.Type != OpCode.Auth && session.IsResumed)
            {
                await DeferAsync(header);
                continue;
            }

            Client.Statistics.OnRequest();
            if (header.Type != OpCode.Auth)
            {
                await transport.SkipAsync(header.BodyBytes);
                await DenyAsync(header);
                continue;
            }

            var error = await AuthenticateAsync(header);
            if (error == ZooKeeperError.Ok && Client.Access is not null)
            {
                foreach (var request in Enumerable.Reverse(_deferred))
                {
                    transport.PushBack(request.Header, request.Body);
                }

                return header.Xid;
            }

            await ReplyAsync(header.Xid, error);
            if (error == ZooKeeperError.AuthFailed)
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

    /// <summary>Waits for the next request, and denies the deferred ones if it does not arrive soon.</summary>
    private async Task<RequestHeader> ReadHeaderAsync()
    {
        var header = transport.ReadHeaderAsync(MaxPacketBytes).AsTask();
        if (_deferred.Count == 0)
        {
            return await header;
        }

        try
        {
            return await header.WaitAsync(MaxPauseBeforeToken, clock);
        }
        catch (TimeoutException)
        {
            foreach (var request in _deferred)
            {
                Client.Statistics.OnRequest();
                await DenyAsync(request.Header);
            }

            _deferred.Clear();
            return await header;
        }
    }

    private async Task DeferAsync(RequestHeader header)
    {
        // Client libraries ignore an error in the reply to a ping, and would rely on a session that is running out.
        if (header.Type == OpCode.Ping)
        {
            throw new DisconnectException("The client has sent a ping before its credentials.");
        }

        if (_deferred.Sum(request => request.Body.Length) + header.BodyBytes > MaxPacketBytes)
        {
            throw new DisconnectException($"The client has sent over {MaxPacketBytes} bytes before its credentials.");
        }

        _deferred.Add((header, await transport.ReadAsync(header.BodyBytes)));
    }

    private async Task<ZooKeeperError> AuthenticateAsync(RequestHeader header)
    {
        // A flood cannot lock out real clients, because the pool evicts the largest and oldest requests.
        using var memory = Client.OpenReservation(anonymous.Memory, anonymous);
        memory.Add(MemoryPerAuthByte * header.BodyBytes);
        var request = new JuteReader(await transport.ReadAsync(header.BodyBytes));
        return await Client.AuthenticateAsync(request) ? ZooKeeperError.Ok : ZooKeeperError.AuthFailed;
    }

    private async Task DenyAsync(RequestHeader header)
    {
        if (header.Type != OpCode.Ping && Client.Caller.CheckPermission(Permission.None, "") is { } denial)
        {
            Client.LogRejection("SignIn", denial);
        }

        // Client libraries ignore an error from these requests, so the client would wait for events that never come.
        if (header.Type is OpCode.SetWatches or OpCode.SetWatches2)
        {
            throw new DisconnectException($"The client has sent the request {header.Type} before its credentials.");
        }

        await ReplyAsync(header.Xid, ZooKeeperError.NoAuth);
        if (header.Type == OpCode.CloseSession)
        {
            throw new DisconnectException("The client has closed its session without sending credentials.");
        }
    }
}
