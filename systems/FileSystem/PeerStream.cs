using System.Buffers;
using System.IO.Pipelines;
using System.Net.Sockets;
using System.Text;
using System.Threading.Channels;
using Ordo.Systems.FileSystem.Core;

namespace Ordo.Systems.FileSystem;

/// <summary>Reads and writes the messages of one TCP connection between two servers.</summary>
internal static class PeerStream
{
    /// <summary>The line with which a server starts each connection that it opens to another server.</summary>
    public const string Handshake = "ordo-files\n";

    private const int MaxUnflushedBytes = 64 * 1024;

    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(1);

    /// <summary>A connection is closed if no complete message arrives for this long.</summary>
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Returns whether an exception is a connection failure, after which the server can keep running.
    /// </summary>
    public static bool IsConnectionError(Exception error) =>
        error is IOException or SocketException or OperationCanceledException or FormatException;

    public static async Task<NetworkStream> ConnectAsync(string host, int port, CancellationToken cancellation)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(ConnectTimeout);
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(host, port, timeout.Token);
            await socket.SendAsync(Encoding.ASCII.GetBytes(Handshake), timeout.Token);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>Reads the start of an incoming connection, and returns whether it is the handshake.</summary>
    /// <remarks>An original server ends no message with a line feed, so this method does not wait for one.</remarks>
    /// <exception cref="EndOfStreamException">The connection ended first.</exception>
    public static async Task<bool> ReadHandshakeAsync(PipeReader input, CancellationToken cancellation)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(ReadTimeout);
        await using var stream = input.AsStream(leaveOpen: true);
        var received = new byte[Handshake.Length];
        await stream.ReadExactlyAsync(received, timeout.Token);
        return Ascii.Equals(received, Handshake);
    }

    /// <summary>Returns the next message, or null if the other side has closed the connection.</summary>
    /// <exception cref="FormatException">The line is too long or is not a message.</exception>
    public static async ValueTask<Message?> ReadAsync(PipeReader input, CancellationToken cancellation)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(ReadTimeout);
        while (true)
        {
            var read = await input.ReadAsync(timeout.Token);
            var buffer = read.Buffer.Slice(0, Math.Min(read.Buffer.Length, FilesPeerMessageCodec.MaxLineBytes));
            if (buffer.PositionOf((byte)'\n') is { } end)
            {
                var line = Encoding.ASCII.GetString(buffer.Slice(0, end));
                input.AdvanceTo(buffer.GetPosition(1, end));
                return FilesPeerMessageCodec.Parse(line);
            }

            var isTooLong = buffer.Length == FilesPeerMessageCodec.MaxLineBytes;
            input.AdvanceTo(buffer.Start, buffer.End);
            if (isTooLong)
            {
                throw new FormatException($"A line exceeds {FilesPeerMessageCodec.MaxLineBytes} bytes.");
            }

            if (read.IsCompleted)
            {
                return null;
            }
        }
    }

    /// <summary>Writes all currently queued messages to the connection.</summary>
    public static async Task WriteQueuedAsync(
        ChannelReader<Message> queue,
        PipeWriter output,
        CancellationToken cancellation
    )
    {
        while (queue.TryRead(out var message))
        {
            Encoding.ASCII.GetBytes(FilesPeerMessageCodec.Format(message), output);
            if (output.UnflushedBytes >= MaxUnflushedBytes)
            {
                await output.FlushAsync(cancellation);
            }
        }

        await output.FlushAsync(cancellation);
    }
}
