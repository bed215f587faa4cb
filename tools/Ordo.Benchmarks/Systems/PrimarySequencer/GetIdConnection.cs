using System.Buffers.Text;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Ordo.CommandLine;

namespace Ordo.Benchmarks.Systems.PrimarySequencer;

/// <summary>Calls <c>get_id</c> over one persistent connection, with the same body as Python's client.</summary>
/// <remarks>It uses no HTTP or XML library, because the load generator shares the cores with the servers.</remarks>
internal sealed class GetIdConnection(int port) : IDisposable
{
    private const string Body =
        "<?xml version='1.0'?>\n<methodCall>\n<methodName>get_id</methodName>\n<params>\n</params>\n</methodCall>\n";

    private static readonly byte[] Request = Encoding.ASCII.GetBytes(
        $"POST /RPC2 HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: text/xml\r\n"
            + $"Content-Length: {Body.Length}\r\n\r\n{Body}"
    );

    private readonly Socket _socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp)
    {
        NoDelay = true,
    };
    private readonly byte[] _response = new byte[4096];

    /// <exception cref="CommandException">The server issued no ID.</exception>
    public async Task<long> GetIdAsync(CancellationToken stop)
    {
        if (!_socket.Connected)
        {
            await _socket.ConnectAsync(IPAddress.Loopback, port, stop);
        }

        await _socket.SendAsync(Request, stop);
        var length = 0;
        while (!_response.AsSpan(0, length).EndsWith("</methodResponse>"u8))
        {
            var count = await _socket.ReceiveAsync(_response.AsMemory(length), stop);
            if (count == 0)
            {
                throw new CommandException($"The server on port {port} closed the connection.");
            }

            length += count;
        }

        return ParseId(_response.AsSpan(0, length));
    }

    public void Dispose() => _socket.Dispose();

    private long ParseId(ReadOnlySpan<byte> response)
    {
        var prefix = "<param><value><int>"u8;
        var start = response.IndexOf(prefix);
        return start >= 0 && Utf8Parser.TryParse(response[(start + prefix.Length)..], out long id, out _)
            ? id
            : throw new CommandException($"The server on port {port} failed: {Encoding.UTF8.GetString(response)}");
    }
}
