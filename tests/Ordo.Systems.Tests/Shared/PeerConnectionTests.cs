using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Threading.Channels;
using Ordo.CommandLine;
using Ordo.Primitives;
using Ordo.Systems.Shared.Core;
using Ordo.Systems.Shared.Hosting;
using Ordo.Systems.Shared.Peers;

namespace Ordo.Systems.Tests.Shared;

/// <summary>Tests the connections between servers over real sockets. Node 1 dials, and node 2 listens.</summary>
[Kind(TestKind.RealTime)]
public sealed class PeerConnectionTests : IAsyncDisposable
{
    private const int MaxMessageBytes = PeerConnection<string>.MaxMessageBytes;
    private const string Handshake = "ordo-peer/1 test from=1 to=2\n";

    private readonly IPEndPoint _address = new(IPAddress.Loopback, TestPortAllocator.AllocateTcpRange(1));
    private readonly RecordingNode _dialingNode = new();
    private readonly RecordingNode _listeningNode = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly List<Task> _loops = [];
    private PeerListener<string>? _listener;

    [Fact]
    public async Task Messages_and_replies_arrive_in_order()
    {
        List<string> messages = ["", new('x', MaxMessageBytes), .. Enumerable.Range(0, 5000).Select(n => $"{n}")];
        var listener = StartListener();

        messages.ForEach(StartDialer().Send);
        await _listeningNode.ExpectAsync(messages.Select(message => $"node 1: {message}"));

        messages.ForEach(message => listener.Reply(Address.ForNode(1), message));
        await _dialingNode.ExpectAsync(messages.Select(message => $"node 2: {message}"));
    }

    [Fact]
    public async Task Unreachable_peer_is_reported_and_the_next_message_reconnects()
    {
        var dialer = StartDialer();
        dialer.Send("lost");
        await _dialingNode.ExpectAsync("node 2 disconnected");

        StartListener();
        dialer.Send("next");
        await _listeningNode.ExpectAsync("node 1: next");
    }

    [Fact]
    public async Task Full_queue_breaks_the_connection_at_both_ends()
    {
        StartListener();
        var dialer = CreateDialer();
        for (var count = 0; count <= PeerConnection<string>.MaxQueuedMessages; count++)
        {
            dialer.Send("lost");
        }

        Run(_dialingNode, dialer.RunAsync);
        Assert.Contains("its peer has not read", await _dialingNode.ReadEventAsync());
        await _dialingNode.ExpectAsync("node 2 disconnected");
        dialer.Send("next");
        await _listeningNode.ExpectAsync("node 1 disconnected", "node 1: next");
    }

    [Fact]
    public async Task New_connection_ends_the_previous_one_before_it_delivers()
    {
        var listener = StartListener();
        using var previous = ConnectAndSend(Handshake + "\u0003\0\0\0old" + "\u0009\0\0\0partial");
        await _listeningNode.ExpectAsync("node 1: old");

        StartDialer().Send("new");
        await _listeningNode.ExpectAsync("node 1 disconnected", "node 1: new");
        listener.Reply(Address.ForNode(1), "reply");
        await _dialingNode.ExpectAsync("node 2: reply");
        Assert.Equal("ordo-peer/1 accepted\n", await ReadToEndAsync(previous));
    }

    [Theory]
    [InlineData(1, "The codec failed.")]
    [InlineData(MaxMessageBytes + 1, "the limit is 262144")]
    public async Task Invalid_message_breaks_the_connection_at_both_ends(int length, string error)
    {
        StartListener();
        StartDialer().Send(new string('!', length));

        Assert.Contains(error, await _listeningNode.ReadEventAsync());
        await _listeningNode.ExpectAsync("node 1 disconnected");
        await _dialingNode.ExpectAsync("node 2 disconnected");
    }

    [Theory]
    [InlineData("other", 1, 2)]
    [InlineData("test", 3, 2)]
    [InlineData("test", 1, 3)]
    public async Task Different_settings_are_reported_once(string protocolName, int from, int to)
    {
        StartListener();
        var dialer = CreateDialer(protocolName, from, to);
        Run(_dialingNode, dialer.RunAsync);

        dialer.Send("first");
        Assert.Contains("its settings differ", await _dialingNode.ReadEventAsync());
        await _dialingNode.ExpectAsync($"node {to} disconnected");
        dialer.Send("second");
        await _dialingNode.ExpectAsync($"node {to} disconnected");
    }

    [Fact]
    public async Task Foreign_caller_is_rejected_without_waiting_for_a_line_feed()
    {
        StartListener();
        using var caller = ConnectAndSend("17");

        Assert.Equal("Wrong port.", await ReadToEndAsync(caller));
        Assert.EndsWith("did not send Ordo's handshake. Use Ordo.", await _listeningNode.ReadEventAsync());
    }

    [Theory]
    [InlineData("")]
    [InlineData("HTTP/1.0 400")]
    public async Task Foreign_server_is_rejected(string response)
    {
        using var server = new TcpListener(_address);
        server.Start();
        StartDialer().Send("lost");
        using var connection = await server.AcceptSocketAsync(TestContext.Current.CancellationToken);
        connection.Send(Encoding.ASCII.GetBytes(response));
        connection.Shutdown(SocketShutdown.Send);

        Assert.EndsWith("did not return Ordo's handshake. Use Ordo.", await _dialingNode.ReadEventAsync());
        await _dialingNode.ExpectAsync("node 2 disconnected");
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(_loops));
        _listener?.Dispose();
        _stop.Dispose();
    }

    private static PeerOptions<string> CreateOptions(string protocolName, int number, RecordingNode node) =>
        new(protocolName, number, Encoding.ASCII.GetBytes, Decode, node.Record, ForeignPeerAdvice: "Use Ordo.");

    private static string Decode(byte[] body) =>
        body is [(byte)'!'] ? throw new FormatException("The codec failed.") : Encoding.ASCII.GetString(body);

    private static async Task<string> ReadToEndAsync(TcpClient client)
    {
        using var reader = new StreamReader(client.GetStream());
        return await reader.ReadToEndAsync(TestContext.Current.CancellationToken);
    }

    private TcpClient ConnectAndSend(string text)
    {
        var client = new TcpClient("127.0.0.1", _address.Port);
        client.Client.Send(Encoding.ASCII.GetBytes(text));
        return client;
    }

    private PeerListener<string> StartListener()
    {
        _listener = new PeerListener<string>(CreateOptions("test", number: 2, _listeningNode), _address, peers: [1])
        {
            ForeignCallerResponse = "Wrong port."u8.ToArray(),
        };
        Run(_listeningNode, _listener.RunAsync);
        return _listener;
    }

    private PeerDialer<string> CreateDialer(string protocolName = "test", int from = 1, int to = 2) =>
        new(CreateOptions(protocolName, from, _dialingNode), to, new HostAndPort("127.0.0.1", _address.Port));

    private PeerDialer<string> StartDialer()
    {
        var dialer = CreateDialer();
        Run(_dialingNode, dialer.RunAsync);
        return dialer;
    }

    private void Run(RecordingNode node, Func<NodeEventLoop<string>, CancellationToken, Task> runTransport)
    {
        var loop = new NodeEventLoop<string>(node, journal: null, send: (_, _) => { }, print: _ => { });
        _loops.Add(loop.RunAsync(_stop.Token));
        _loops.Add(runTransport(loop, _stop.Token));
    }

    /// <summary>Records messages, disconnects and reported errors as lines of text.</summary>
    private sealed class RecordingNode : INode<string>
    {
        private readonly Channel<string> _events = Channel.CreateUnbounded<string>();

        public Instant NextTickAt => Instant.DistantFuture;

        public void Record(string line) => _events.Writer.TryWrite(line);

        public ValueTask<string> ReadEventAsync() => _events.Reader.ReadAsync(TestContext.Current.CancellationToken);

        public async Task ExpectAsync(params IEnumerable<string> lines)
        {
            foreach (var line in lines)
            {
                Assert.Equal(line, await ReadEventAsync());
            }
        }

        public void Receive(Address from, string message, Instant now, Effects<string> effects) =>
            Record($"{from}: {message}");

        public void OnDisconnected(Address peer, Instant now, Effects<string> effects) =>
            Record($"{peer} disconnected");

        public void Start(Instant now, Effects<string> effects) { }

        public void Tick(Instant now, Effects<string> effects) { }
    }
}
