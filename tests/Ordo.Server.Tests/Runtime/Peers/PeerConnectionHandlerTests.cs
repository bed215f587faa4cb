using System.Diagnostics;
using System.IO.Pipelines;
using System.Threading.Channels;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication;
using Ordo.Replication.Wire;
using Ordo.Server.Runtime;

namespace Ordo.Server.Tests.Runtime;

/// <summary>What the peer port does with connections, over pipes in memory.</summary>
public sealed class PeerConnectionHandlerTests : IDisposable
{
    private static readonly MemberId Self = new(1);
    private static readonly MemberId Peer = new(2);

    private readonly RecordingLogger _logger = new();
    private readonly FakeTimeProvider _time = new();
    private readonly FakePeerHost _host = new();
    private readonly PeerConnectionHandler _handler;

    public PeerConnectionHandlerTests() =>
        _handler = new PeerConnectionHandler(_host, new Logger<PeerConnectionHandler>(_logger), _time);

    [Fact]
    public async Task Closed_connection_is_reported_as_link_down()
    {
        var connection = await ConnectAndHandshakeAsync();
        connection.PeerPipe.Output.Complete();
        await connection.HandlerTask.WaitAsync(
            MemberInputRecorder.DefaultTimeout,
            TestContext.Current.CancellationToken
        );
        Assert.Equal([Peer], _host.DisconnectedPeers);
    }

    [Fact]
    public async Task New_connection_replaces_the_old_one_without_link_down()
    {
        var older = await ConnectAndHandshakeAsync();
        var newer = await ConnectAndHandshakeAsync();
        await older.HandlerTask.WaitAsync(MemberInputRecorder.DefaultTimeout, TestContext.Current.CancellationToken);
        Assert.Empty(_host.DisconnectedPeers);

        newer.PeerPipe.Output.Complete();
        await newer.HandlerTask.WaitAsync(MemberInputRecorder.DefaultTimeout, TestContext.Current.CancellationToken);
        Assert.Equal([Peer], _host.DisconnectedPeers);
    }

    [Fact]
    public async Task Idle_connection_times_out_and_active_connection_stays_open()
    {
        var connection = await ConnectAndHandshakeAsync();
        for (var sent = 0; sent < 3; sent++)
        {
            _time.Advance(TimeSpan.FromSeconds(9));
            await connection.SendAsync(writer => FrameCodec.Write(writer, SampleStatus));
            await _host
                .Messages.Reader.ReadAsync(TestContext.Current.CancellationToken)
                .AsTask()
                .WaitAsync(MemberInputRecorder.DefaultTimeout, TestContext.Current.CancellationToken);
        }

        Assert.False(connection.HandlerTask.IsCompleted);
        var startedAt = Stopwatch.GetTimestamp();
        while (!connection.HandlerTask.IsCompleted)
        {
            Assert.True(
                Stopwatch.GetElapsedTime(startedAt) < MemberInputRecorder.DefaultTimeout,
                "The connection stays."
            );
            _time.Advance(TimeSpan.FromSeconds(11)); // Again, if the wait for more had not begun yet.
            await Task.Yield();
        }

        await connection.HandlerTask;
        Assert.Equal([Peer], _host.DisconnectedPeers);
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
            "no greeting of an Ordo member",
            Assert.Single(_logger.GetMessages(LogLevel.Information)),
            StringComparison.Ordinal
        );
        _time.Advance(TimeSpan.FromSeconds(61));
        await SendAndDisconnectAsync("GET / HTTP/1.1\r\n\r\n"u8.ToArray());
        Assert.Equal(2, _logger.GetMessages(LogLevel.Warning).Count);
        Assert.Empty(_host.DisconnectedPeers);
    }

    public void Dispose() => _logger.Dispose();

    private static MemberStatus SampleStatus =>
        new(ConsensusRole.Follower, default, ClusterTimeReport: default, default, default);

    private async Task SendAndDisconnectAsync(byte[] bytes)
    {
        var connection = new InMemoryConnection(_handler);
        await connection.PeerPipe.Output.WriteAsync(bytes, TestContext.Current.CancellationToken);
        await connection.PeerPipe.Output.CompleteAsync();
        await connection.HandlerTask.WaitAsync(
            MemberInputRecorder.DefaultTimeout,
            TestContext.Current.CancellationToken
        );
    }

    /// <summary>A connection on which both sides have greeted.</summary>
    private async Task<InMemoryConnection> ConnectAndHandshakeAsync()
    {
        var connection = new InMemoryConnection(_handler);
        await connection.SendAsync(writer =>
            HandshakeCodec.Write(writer, new Handshake(Peer, Self, Guid.NewGuid(), Configuration: null))
        );
        var response = await PeerLink.ReadFirstFrameAsync(
            connection.PeerPipe.Input,
            TestContext.Current.CancellationToken
        );
        Assert.Equal(Self, HandshakeCodec.Read(response.Payload).Handshake!.From);
        await connection.SendAsync(writer => FrameCodec.Write(writer, SampleStatus));
        await _host
            .Messages.Reader.ReadAsync(TestContext.Current.CancellationToken)
            .AsTask()
            .WaitAsync(MemberInputRecorder.DefaultTimeout, TestContext.Current.CancellationToken); // It is the newest by now.
        return connection;
    }

    /// <summary>A connection of the peer port, with her end of it.</summary>
    private sealed class InMemoryConnection
    {
        public InMemoryConnection(PeerConnectionHandler handler)
        {
            var (toHandler, toPeer) = (new Pipe(), new Pipe());
            PeerPipe = new DuplexPipe(toPeer.Reader, toHandler.Writer);
            var handlerPipe = new DuplexPipe(toHandler.Reader, toPeer.Writer);
            HandlerTask = handler.OnConnectedAsync(
                new DefaultConnectionContext($"{Guid.NewGuid()}", handlerPipe, handlerPipe)
            );
        }

        public DuplexPipe PeerPipe { get; }

        public Task HandlerTask { get; }

        public async Task SendAsync(Action<ByteWriter> write)
        {
            var writer = new ByteWriter();
            write(writer);
            await PeerPipe.Output.WriteAsync(writer.ToArray(), TestContext.Current.CancellationToken);
        }
    }

    internal sealed record DuplexPipe(PipeReader Input, PipeWriter Output) : IDuplexPipe;

    internal sealed class FakePeerHost : IPeerHost
    {
        public List<MemberId> DisconnectedPeers { get; } = [];

        public Channel<Handshake> Handshakes { get; } = Channel.CreateUnbounded<Handshake>();

        public Channel<PeerMessage> Messages { get; } = Channel.CreateUnbounded<PeerMessage>();

        public MemberMetrics Metrics { get; } = new();

        public bool IsBootstrapped => true;

        public MemberCertificates? Certificates => null;

        public bool RequiresTls => false;

        public Handshake BeginHandshake(MemberId peer) => new(Self, peer, Guid.NewGuid(), Configuration: null);

        public string? HandleHandshake(Handshake handshake)
        {
            Handshakes.Writer.TryWrite(handshake);
            return null;
        }

        /// <summary>Completes with whether the peer was reachable at the first failed attempt.</summary>
        public TaskCompletionSource<bool> FirstDialFailure { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public void OnDialFailed(MemberId peer, bool isReachable) => FirstDialFailure.TrySetResult(isReachable);

        public void OnLinkUp(MemberId peer) { }

        public void OnLinkDown(MemberId peer) => DisconnectedPeers.Add(peer);

        public ValueTask HandleMessageAsync(MemberId from, PeerMessage message) => Messages.Writer.WriteAsync(message);
    }
}
