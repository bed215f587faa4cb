using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Ordo.Systems.Labs.Primes;

namespace Ordo.Systems.Tests.Labs.Primes;

/// <summary>A server in this process, on a thread of its own.</summary>
internal sealed class PrimeServerFixture : IAsyncDisposable
{
    /// <summary>
    /// This is shorter than the server's send timeout, so a server that waits for its clients fails the test.
    /// </summary>
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(20);

    private readonly CancellationTokenSource _stopTokenSource = new();
    private readonly PrimeServer _server;
    private readonly Task _serverRunTask;

    public PrimeServerFixture(int workers = 2)
    {
        _server = PrimeServer.CreateAndListen(new IPEndPoint(IPAddress.Loopback, 0), workers, OutputLines.Enqueue);
        Address = _server.LocalEndPoint;
        _serverRunTask = Task.Factory.StartNew(
            () => _server.Run(_stopTokenSource.Token),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );
    }

    public IPEndPoint Address { get; }

    public ConcurrentQueue<string> OutputLines { get; } = [];

    public Socket ConnectClientSocket()
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp)
        {
            NoDelay = true,
            ReceiveTimeout = (int)Eventually.DefaultTimeout.TotalMilliseconds,
        };
        socket.Connect(Address);
        return socket;
    }

    /// <summary>Stops the server and waits for its workers to exit.</summary>
    public async Task StopAsync()
    {
        await _stopTokenSource.CancelAsync();
        await _serverRunTask.WaitAsync(StopTimeout);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _server.Dispose();
        _stopTokenSource.Dispose();
    }
}

/// <summary>Sends text and checks responses on a client socket.</summary>
internal static class TestSocketExtensions
{
    public static void SendText(this Socket client, string text) => client.Send(Encoding.Latin1.GetBytes(text));

    /// <summary>Waits for exactly this text, which may come in pieces.</summary>
    public static void ExpectText(this Socket client, string expected)
    {
        var received = new byte[expected.Length];
        for (var length = 0; length < received.Length; )
        {
            var bytesRead = client.Receive(received.AsSpan(length));
            Assert.True(bytesRead > 0, $"The server closed after '{Encoding.Latin1.GetString(received, 0, length)}'.");
            length += bytesRead;
        }

        Assert.Equal(expected, Encoding.Latin1.GetString(received));
    }

    /// <summary>Asserts that the server closes the connection without sending more data.</summary>
    public static void ExpectEndOfStream(this Socket client) => Assert.Equal(0, client.Receive(new byte[1]));
}
