using System.IO.Pipelines;
using System.Threading.Channels;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;
using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication;
using Ordo.Replication.Wire;
using Ordo.Server.Runtime;

namespace Ordo.Server.Tests.Runtime;

/// <summary>Tests the handling of inbound peer connections over in-memory pipes.</summary>
public sealed class PeerConnectionHandlerTests : IDisposable
{
    private static readonly MemberId LocalMemberId = new(1);
    private static readonly MemberId PeerMemberId = new(2);

    private readonly RecordingLogger _logger = new();
    private readonly TestClock _clock = new();
    private readonly FakePeerHost _fakePeerHost = new();
    private readonly PeerConnectionHandler _handler;

    public PeerConnectionHandlerTests() =>
        _handler = new PeerConnectionHandler(_fakePeerHost, new Logger<PeerConnectionHandler>(_logger), _clock);

    [Fact]
    public async Task Closed_connection_is_reported_as_link_down()
    {
        var connection = await ConnectAndHandshakeAsync();
        connection.PeerSidePipe.Output.Complete();
        await connection.ConnectionHandlerTask.WaitOrTimeoutAsync();
        Assert.Equal([PeerMemberId], _fakePeerHost.DisconnectedPeerIds);
    }

    [Fact]
    public async Task New_connection_replaces_the_old_one_without_link_down()
    {
        var older = await ConnectAndHandshakeAsync();
        var newer = await ConnectAndHandshakeAsync();
        await older.ConnectionHandlerTask.WaitOrTimeoutAsync();
        Assert.Empty(_fakePeerHost.DisconnectedPeerIds);

        newer.PeerSidePipe.Output.Complete();
        await newer.ConnectionHandlerTask.WaitOrTimeoutAsync();
        Assert.Equal([PeerMemberId], _fakePeerHost.DisconnectedPeerIds);
    }

    [Fact]
    public async Task Idle_connection_times_out_and_active_connection_stays_open()
    {
        var connection = await ConnectAndHandshakeAsync();
        for (var sent = 0; sent < 3; sent++)
        {
            _clock.Advance(TimeSpan.FromSeconds(9));
            await connection.SendToHandlerAsync(writer => PeerFrameCodec.Write(writer, SampleMemberStatusMessage));
            await ReceiveMessageAsync();
        }

        Assert.False(connection.ConnectionHandlerTask.IsCompleted);
        await _clock.AdvanceUntilAsync(connection.ConnectionHandlerTask, TimeSpan.FromSeconds(11));
        Assert.Equal([PeerMemberId], _fakePeerHost.DisconnectedPeerIds);
    }

    [Fact]
    public async Task Incomplete_append_is_reported_and_then_delivered()
    {
        var frame = new ByteWriter();
        RaftEntry[] entries = [new(new LogIndex(1), new Term(7), EntryKind.Command, new byte[1000])];
        PeerFrameCodec.Write(frame, new AppendRequest(new Term(7), default, default, default, entries));
        var connection = await ConnectAndHandshakeAsync();
        _clock.Advance(PartialMessage.MinInterval);

        Assert.Equal(new PartialAppend(new Term(7)), await SendAndReceiveAsync(frame.WrittenMemory[..100]));
        Assert.IsType<AppendRequest>(await SendAndReceiveAsync(frame.WrittenMemory[100..]));

        async Task<PeerMessage> SendAndReceiveAsync(ReadOnlyMemory<byte> bytes)
        {
            await connection.PeerSidePipe.Output.WriteAsync(bytes, TestContext.Current.CancellationToken);
            return await ReceiveMessageAsync();
        }
    }

    [Fact]
    public async Task Early_disconnects_log_nothing_and_invalid_handshakes_warn_once_a_minute()
    {
        for (var attempt = 0; attempt < 20; attempt++)
        {
            await SendAndDisconnectAsync([]);
            await SendAndDisconnectAsync([9, 0, 0]);
        }

        Assert.Empty(_logger.GetMessages(LogLevel.Information));
        for (var attempt = 0; attempt < 400; attempt++)
        {
            await SendAndDisconnectAsync("GET / HTTP/1.1\r\n\r\n"u8.ToArray());
        }

        Assert.Contains(
            "did not send the handshake of an Ordo member",
            Assert.Single(_logger.GetMessages(LogLevel.Information)),
            StringComparison.Ordinal
        );
        _clock.Advance(TimeSpan.FromSeconds(61));
        await SendAndDisconnectAsync("GET / HTTP/1.1\r\n\r\n"u8.ToArray());
        Assert.Equal(2, _logger.GetMessages(LogLevel.Warning).Count);
        Assert.Empty(_fakePeerHost.DisconnectedPeerIds);
    }

    public void Dispose() => _logger.Dispose();

    private static MemberStatus SampleMemberStatusMessage =>
        new(ConsensusRole.Follower, default, ClusterTimeReport: default, default, default);

    private Task<PeerMessage> ReceiveMessageAsync() =>
        _fakePeerHost.ReceivedMessages.Reader.ReadAsync().AsTask().WaitOrTimeoutAsync();

    private async Task SendAndDisconnectAsync(byte[] bytes)
    {
        var connection = new InMemoryConnection(_handler);
        await connection.PeerSidePipe.Output.WriteAsync(bytes, TestContext.Current.CancellationToken);
        await connection.PeerSidePipe.Output.CompleteAsync();
        await connection.ConnectionHandlerTask.WaitOrTimeoutAsync();
    }

    /// <summary>Opens a connection and completes the handshake.</summary>
    private async Task<InMemoryConnection> ConnectAndHandshakeAsync()
    {
        var connection = new InMemoryConnection(_handler);
        await connection.SendToHandlerAsync(writer =>
            HandshakeCodec.Write(
                writer,
                new Handshake(PeerMemberId, LocalMemberId, Guid.NewGuid(), SenderConfiguration: null)
            )
        );
        var response = await PeerLink.ReadFrameAsync(
            connection.PeerSidePipe.Input,
            HandshakeCodec.MaxHandshakeBytes,
            TestContext.Current.CancellationToken
        );
        Assert.Equal(LocalMemberId, HandshakeCodec.Read(response.Payload).Handshake!.From);
        await connection.SendToHandlerAsync(writer => PeerFrameCodec.Write(writer, SampleMemberStatusMessage));
        // Once the message arrives, the handler has registered this connection as the newest one.
        await ReceiveMessageAsync();
        return connection;
    }

    /// <summary>An inbound connection on which the test acts as the peer.</summary>
    private sealed class InMemoryConnection
    {
        public InMemoryConnection(PeerConnectionHandler handler)
        {
            var (toHandler, toPeer) = (new Pipe(), new Pipe());
            PeerSidePipe = new DuplexPipe(toPeer.Reader, toHandler.Writer);
            var handlerPipe = new DuplexPipe(toHandler.Reader, toPeer.Writer);
            ConnectionHandlerTask = handler.OnConnectedAsync(
                new DefaultConnectionContext($"{Guid.NewGuid()}", handlerPipe, handlerPipe)
            );
        }

        public DuplexPipe PeerSidePipe { get; }

        public Task ConnectionHandlerTask { get; }

        public async Task SendToHandlerAsync(Action<ByteWriter> write)
        {
            var writer = new ByteWriter();
            write(writer);
            await PeerSidePipe.Output.WriteAsync(writer.ToArray(), TestContext.Current.CancellationToken);
        }
    }

    internal sealed record DuplexPipe(PipeReader Input, PipeWriter Output) : IDuplexPipe;

    internal sealed class FakePeerHost : IPeerHost
    {
        public List<MemberId> DisconnectedPeerIds { get; } = [];

        public Channel<PeerMessage> ReceivedMessages { get; } = Channel.CreateUnbounded<PeerMessage>();

        public MemberMetrics Metrics { get; } = new();

        public bool HasJoined => true;

        public MemberCertificates? Certificates => null;

        public bool RequiresTls => false;

        public Handshake CreateOutgoingHandshake(MemberId peer) =>
            new(LocalMemberId, peer, Guid.NewGuid(), SenderConfiguration: null);

        public string? HandleHandshake(Handshake handshake) => null;

        public void OnOutboundConnectionOpened(MemberId peer) { }

        public void OnInboundConnectionClosed(MemberId peer) => DisconnectedPeerIds.Add(peer);

        public Task<SnapshotReply> HandleSnapshotRequestAsync(SnapshotRequest request) =>
            Task.FromResult<SnapshotReply>(new SnapshotUnavailable());

        public ValueTask HandleMessageAsync(MemberId from, PeerMessage message) =>
            ReceivedMessages.Writer.WriteAsync(message);
    }
}
