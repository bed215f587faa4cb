using System.IO.Pipelines;
using System.Text;
using Microsoft.AspNetCore.Connections;
using Ordo.Systems.FileSystem;
using Ordo.Systems.FileSystem.Core;
using Ordo.Systems.Shared.Hosting;

namespace Ordo.Systems.Tests.FileSystem;

[Kind(TestKind.RealTime)]
public sealed class ZabTransportTests
{
    private const long LeaderToken = 55;

    [Fact]
    public async Task Follower_info_with_a_wrong_token_does_not_disconnect_the_real_follower()
    {
        using var stop = new CancellationTokenSource();

        // The event loop is never started, so it needs no node or journal. It only queues the inputs from the
        // transport.
        var loop = new NodeEventLoop<Message>(node: null!, journal: null!, send: (_, _) => { }, print: _ => { });
        var transport = new ZabTransport(
            [new FilesServerConfig(1, "127.0.0.1", 1, 2, 3)],
            LeaderToken,
            loop,
            stop.Token
        );
        var (real, realResponses) = await ConnectAndSendFollowerInfoAsync(LeaderToken);
        var (forged, _) = await ConnectAndSendFollowerInfoAsync(LeaderToken + 1);

        var servingReal = transport.ServeConnectionAsync(real);
        await transport.ServeConnectionAsync(forged);
        Assert.False(servingReal.IsCompleted);
        transport.Send(peer: 1, new Heartbeat(7));
        Assert.Equal(new Heartbeat(7), await PeerStream.ReadAsync(realResponses, stop.Token));

        await stop.CancelAsync();
        await servingReal;
    }

    /// <summary>
    /// Opens a connection as server 1 and sends <c>follower_info</c>. Returns the connection and a reader for the
    /// responses.
    /// </summary>
    private static async Task<(ConnectionContext Connection, PipeReader Responses)> ConnectAndSendFollowerInfoAsync(
        long token
    )
    {
        var (requests, responses) = (new Pipe(), new Pipe());
        var info = new FollowerInfo(new ElectionRank(1, default), SessionId: 7, AcceptedEpoch: 0, 0, 0, token);
        await requests.Writer.WriteAsync(Encoding.ASCII.GetBytes(FilesPeerMessageCodec.Format(info)));

        var connection = new DefaultConnectionContext { Transport = new DuplexPipe(requests.Reader, responses.Writer) };
        var connections = new InboundConnectionLimiter.ServerConnections(
            new InboundConnectionLimiter(capacity: 1),
            maxConnections: 1
        );
        connection.Features.Set(connections.AddAndEvictIfFull(close: () => { }));
        return (connection, responses.Reader);
    }

    private sealed record DuplexPipe(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
