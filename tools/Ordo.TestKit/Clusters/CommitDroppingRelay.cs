using System.Net;
using System.Net.Sockets;

namespace Ordo.TestKit;

/// <summary>Relays connections to PostgreSQL, and closes some of them in place of the response to a commit.</summary>
public sealed class CommitDroppingRelay : IDisposable
{
    private readonly int _port = TestPortAllocator.AllocateTcp();
    private readonly TcpListener _listener;
    private readonly PostgresServer _server;
    private readonly Func<bool> _shouldDrop;

    /// <summary>Starts to listen.</summary>
    /// <param name="server">The server.</param>
    /// <param name="shouldDrop">Is called on any thread for each commit that has succeeded.</param>
    public CommitDroppingRelay(PostgresServer server, Func<bool> shouldDrop)
    {
        _server = server;
        _shouldDrop = shouldDrop;
        _listener = new TcpListener(IPAddress.Loopback, _port);
        _listener.Start();
        _ = AcceptAsync();
    }

    /// <summary>The message CommandComplete with the tag COMMIT, in PostgreSQL's protocol.</summary>
    private static ReadOnlySpan<byte> CommitResponse => "C\0\0\0\vCOMMIT\0"u8;

    /// <summary>Changes a connection string of the server, so that it leads through this relay.</summary>
    public string Redirect(string connectionString) =>
        $"{connectionString};Host=127.0.0.1;Port={_port};SslMode=Disable;GssEncryptionMode=Disable";

    /// <summary>Stops accepting connections. The open ones end with their client or the server.</summary>
    public void Dispose() => _listener.Dispose();

    private async Task AcceptAsync()
    {
        try
        {
            while (true)
            {
                _ = RelayAsync(await _listener.AcceptSocketAsync(CancellationToken.None));
            }
        }
        catch (Exception error) when (error is SocketException or InvalidOperationException)
        {
            // The relay was disposed of.
        }
    }

    private async Task RelayAsync(Socket accepted)
    {
        using var client = accepted;
        using var server = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            client.NoDelay = true;
            await server.ConnectAsync(_server.SocketEndPoint, CancellationToken.None);
            await Task.WhenAny(CopyAsync(client, server), CopyAsync(server, client));
        }
        catch (SocketException)
        {
            // The server is down, which the client learns from its closed connection.
        }
    }

    private async Task CopyAsync(Socket from, Socket to)
    {
        var buffer = new byte[16 * 1024];
        try
        {
            while (await from.ReceiveAsync(buffer, CancellationToken.None) is > 0 and var count)
            {
                if (buffer.AsSpan(0, count).IndexOf(CommitResponse) >= 0 && _shouldDrop())
                {
                    return;
                }

                await to.SendAsync(buffer.AsMemory(0, count), CancellationToken.None);
            }
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException)
        {
            // One side has closed the connection.
        }
    }
}
