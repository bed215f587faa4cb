using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Ordo.Server.Tests.Multiplexing;

/// <summary>A TCP connection that sends and receives raw bytes as Latin-1 strings.</summary>
internal sealed class RawTcpConnection : IDisposable
{
    public const string Http2Preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";

    /// <summary>An empty HTTP/2 SETTINGS frame, which a client sends after the preface.</summary>
    public const string EmptySettingsFrame = "\0\0\0\u0004\0\0\0\0\0";

    private readonly Socket _socket;

    private RawTcpConnection(Socket socket) => _socket = socket;

    public static async Task<RawTcpConnection> ConnectAsync(IPEndPoint address)
    {
        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await socket.ConnectAsync(address, TestContext.Current.CancellationToken);
        return new RawTcpConnection(socket);
    }

    public async Task SendAsync(string bytes) =>
        await _socket.SendAsync(Encoding.Latin1.GetBytes(bytes), TestContext.Current.CancellationToken);

    public async Task SendByteByByteAsync(string bytes)
    {
        foreach (var character in bytes)
        {
            await SendAsync($"{character}");
        }
    }

    public void ShutdownSend() => _socket.Shutdown(SocketShutdown.Send);

    /// <summary>Resets the connection to simulate a crashed client.</summary>
    public void CloseWithTcpReset() => _socket.Close(0);

    /// <summary>Reads <paramref name="count"/> bytes, or fewer if the server closes the connection.</summary>
    public async Task<string> ReceiveAsync(int count)
    {
        var received = new byte[count];
        var length = 0;
        while (
            length < count
            && await _socket.ReceiveAsync(received.AsMemory(length), TestContext.Current.CancellationToken)
                is > 0
                    and var bytesRead
        )
        {
            length += bytesRead;
        }

        return Encoding.Latin1.GetString(received, 0, length);
    }

    /// <summary>Asserts that the server closes the connection without sending more data.</summary>
    public async Task AssertClosedAsync() => Assert.Empty(await ReceiveAsync(1));

    /// <summary>Asserts that the server closes or resets the connection without sending more data.</summary>
    public async Task AssertAbortedAsync()
    {
        try
        {
            await AssertClosedAsync();
        }
        catch (SocketException failure)
        {
            Assert.Equal(SocketError.ConnectionReset, failure.SocketErrorCode);
        }
    }

    public void Dispose() => _socket.Dispose();
}
