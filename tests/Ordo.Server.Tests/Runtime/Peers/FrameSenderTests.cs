using System.Buffers;
using System.Net;
using System.Net.Sockets;
using Ordo.Replication;
using Ordo.Replication.Wire;
using Ordo.Server.Runtime;

namespace Ordo.Server.Tests.Runtime;

/// <summary>
/// Tests that messages arrive once and in order while the socket is open. Closing the socket must end every pending
/// send.
/// </summary>
public sealed class FrameSenderTests : IDisposable
{
    private readonly Socket _senderSocket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
    private readonly Socket _receiverSocket;
    private readonly CancellationTokenSource _connectionClosedTokenSource = new();
    private readonly MemberMetrics _metrics = new();

    public FrameSenderTests()
    {
        using var listener = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        listener.ReceiveBufferSize = 64 * 1024;
        _senderSocket.SendBufferSize = 64 * 1024;
        listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listener.Listen();
        _senderSocket.Connect(listener.LocalEndPoint!);
        _receiverSocket = listener.Accept();
    }

    public void Dispose()
    {
        _senderSocket.Dispose();
        _receiverSocket.Dispose();
        _connectionClosedTokenSource.Dispose();
    }

    [Fact]
    public async Task Messages_arrive_once_and_in_order_under_backpressure()
    {
        const int messageCount = 400;
        var sender = new FrameSender(new NetworkStream(_senderSocket), _metrics, _connectionClosedTokenSource);
        for (var i = 0; i < messageCount; i++)
        {
            sender.Enqueue(CreateMessage(i)); // The 400 messages of 20 KB far exceed the socket buffers.
            sender.Flush();
        }

        Assert.Equal(
            Enumerable.Range(0, messageCount).Select(i => (ulong)i + 1),
            await ReceiveMessageNumbersAsync(messageCount)
        );
        await sender.CloseAsync();
        Assert.Null(sender.SendError);
        Assert.False(_connectionClosedTokenSource.IsCancellationRequested);
    }

    [Fact]
    public async Task Send_failure_closes_the_connection_and_drops_later_messages()
    {
        var sender = new FrameSender(new NetworkStream(_senderSocket), _metrics, _connectionClosedTokenSource);
        for (var i = 0; i < 400; i++)
        {
            sender.Enqueue(CreateMessage(i));
        }

        sender.Flush();
        _receiverSocket.LingerState = new LingerOption(true, 0);
        _receiverSocket.Dispose();
        await sender.CloseAsync().WaitAsync(TestContext.Current.CancellationToken);

        Assert.NotNull(sender.SendError);
        Assert.True(_connectionClosedTokenSource.IsCancellationRequested);
        sender.Enqueue(CreateMessage(1));
        sender.Flush();
        Assert.True(sender.CloseAsync().IsCompletedSuccessfully);
    }

    [Fact]
    public async Task Closing_the_connection_cancels_a_blocked_send()
    {
        var sender = new FrameSender(new NetworkStream(_senderSocket), _metrics, _connectionClosedTokenSource);
        for (var i = 0; i < 400; i++)
        {
            sender.Enqueue(CreateMessage(i));
        }

        sender.Flush();
        await _connectionClosedTokenSource.CancelAsync();
        await sender.CloseAsync().WaitAsync(TestContext.Current.CancellationToken);

        Assert.IsAssignableFrom<OperationCanceledException>(sender.SendError);
    }

    private static ForwardedCommands CreateMessage(int number) =>
        new(Incarnation: 1, Attempt: 0, FirstCommandNumber: (ulong)number + 1, [new byte[20_000]]);

    private async Task<List<ulong>> ReceiveMessageNumbersAsync(int messageCount)
    {
        var numbers = new List<ulong>();
        var bytes = new ArrayBufferWriter<byte>();
        while (numbers.Count < messageCount)
        {
            var read = await _receiverSocket.ReceiveAsync(
                bytes.GetMemory(64 * 1024),
                TestContext.Current.CancellationToken
            );
            Assert.NotEqual(0, read);
            bytes.Advance(read);
            var received = new ReadOnlySequence<byte>(bytes.WrittenMemory);
            while (PeerFrameCodec.TryRead(ref received, out var payload) == FrameReadStatus.Complete)
            {
                numbers.Add(Assert.IsType<ForwardedCommands>(PeerMessageCodec.TryRead(payload)).FirstCommandNumber);
            }

            var remaining = received.ToArray();
            bytes.Clear();
            bytes.Write(remaining);
        }

        return numbers;
    }
}
