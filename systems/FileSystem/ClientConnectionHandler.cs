using System.Buffers;
using System.Buffers.Text;
using System.IO.Pipelines;
using System.Net.Sockets;
using System.Text;
using Ordo.Systems.FileSystem.Core;
using Ordo.Systems.Shared.Hosting;

namespace Ordo.Systems.FileSystem;

/// <summary>The client port. Each connection carries one command and its response.</summary>
internal sealed class ClientConnectionHandler(NodeEventLoop<Message> loop, Action<string> print)
{
    /// <summary>
    /// A request that starts with this character ends only at a line feed, so that neither a pause nor a closed
    /// connection can truncate it. The base64 decoder skips both characters.
    /// </summary>
    public const char TerminatedRequestPrefix = ' ';

    /// <summary>The length of the longest command in base64, with the optional prefix and CR LF.</summary>
    private const int MaxRequestBytes = (FileCommand.MaxCommandLineLength / 3 * 4) + 3;

    /// <summary>A long response is encoded and sent in chunks of this many characters.</summary>
    private const int ResponseChunkLength = 16 * 1024;

    private const int DiscardBufferBytes = 4096;

    /// <summary>How long a client may keep its side of the connection open after the response.</summary>
    private static readonly TimeSpan ClientCloseTimeout = TimeSpan.FromSeconds(1);

    /// <summary>
    /// How long a client may take to send its whole request, or to receive one chunk of the response.
    /// </summary>
    private static readonly TimeSpan ClientTimeout = TimeSpan.FromSeconds(10);

    /// <summary>
    /// How long the server waits for more bytes once it has received valid base64. A request needs no terminator, so a
    /// pause of this length marks its end.
    /// </summary>
    private static readonly TimeSpan EndOfRequestSilence = TimeSpan.FromMilliseconds(30);

    private readonly RejectionLog _rejections = new(print, TimeProvider.System);

    public async Task ServeAsync(Socket client, InboundConnectionLimiter.Entry entry, CancellationToken stop)
    {
        print($"CLIENT_LISTENER: GOT CONNECTION FROM {client.RemoteEndPoint}");
        await using var connection = new NetworkStream(client);
        var input = PipeReader.Create(connection);
        var subject = $"CLIENT_LISTENER: CLOSED THE CONNECTION FROM {client.RemoteEndPoint}.";
        try
        {
            if (await ReadRequestAsync(input, stop) is { } line)
            {
                entry.MarkActive();
                await RespondAsync(connection, await ParseAndSubmitCommandAsync(line, stop), ClientCloseTimeout, stop);
            }
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            _rejections.Report(
                subject,
                $"It took over {ClientTimeout.TotalSeconds} seconds to send valid base64 or to read the response."
            );
        }
        finally
        {
            await input.CompleteAsync();
        }
    }

    /// <summary>Sends a response, marks its end, and waits until the client closes the connection.</summary>
    /// <exception cref="OperationCanceledException">The client is too slow, or the server is stopping.</exception>
    internal static async Task RespondAsync(
        NetworkStream connection,
        string response,
        TimeSpan closeTimeout,
        CancellationToken stop
    )
    {
        // Only the end of the stream marks the end of the response. If the connection is closed before the whole
        // response is written, it must be reset, so that the client does not mistake a part for the whole.
        connection.Socket.LingerState = new LingerOption(enable: true, seconds: 0);
        await WriteResponseAsync(connection, response, stop);
        connection.Socket.LingerState = new LingerOption(enable: false, seconds: 0);

        // Close only the sending side. Closing the socket with unread input would reset the connection, which can
        // discard the response.
        connection.Socket.Shutdown(SocketShutdown.Send);
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(stop);
        timeout.CancelAfter(closeTimeout);
        await connection
            .CopyToAsync(Stream.Null, DiscardBufferBytes, timeout.Token)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>
    /// Reads and decodes the client's command. Returns an empty string if the request is invalid, and null if the
    /// client sent nothing.
    /// </summary>
    internal static async Task<string?> ReadRequestAsync(PipeReader input, CancellationToken stop)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(stop);
        timeout.CancelAfter(ClientTimeout);
        string? line = null;
        while (true)
        {
            using var idleTimeout = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token);
            if (line is not null)
            {
                idleTimeout.CancelAfter(EndOfRequestSilence);
            }

            ReadResult read;
            try
            {
                read = await input.ReadAsync(idleTimeout.Token);
            }
            catch (OperationCanceledException)
                when (idleTimeout.IsCancellationRequested && !timeout.IsCancellationRequested)
            {
                return line;
            }

            var buffer = read.Buffer;
            var isEmpty = buffer.IsEmpty;
            var isTooLong = buffer.Length > MaxRequestBytes;
            var hasLineFeed = buffer.PositionOf((byte)'\n') is not null;
            var isIncomplete = buffer.FirstSpan is [(byte)TerminatedRequestPrefix, ..] && !hasLineFeed;
            var hasEnded = read.IsCompleted || isTooLong || hasLineFeed;
            line =
                isTooLong || isIncomplete ? null : Base64StringListCodec.Decode(Encoding.ASCII.GetString(buffer))?[0];
            input.AdvanceTo(hasEnded ? buffer.End : buffer.Start, buffer.End);
            if (hasEnded)
            {
                return isEmpty ? null : line ?? "";
            }
        }
    }

    /// <summary>
    /// Sends a response in base64. A short response is sent in a single write, because the original project's client
    /// reads from its socket only once.
    /// </summary>
    private static async Task WriteResponseAsync(Stream output, string response, CancellationToken stop)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var encoder = Encoding.UTF8.GetEncoder();
        var bytes = new byte[Encoding.UTF8.GetMaxByteCount(Math.Min(response.Length, ResponseChunkLength)) + 2];
        var base64 = new byte[Base64.GetMaxEncodedToUtf8Length(bytes.Length)];
        var leftoverCount = 0;
        for (var start = 0; start < response.Length; start += ResponseChunkLength)
        {
            var chunk = response.AsSpan(start, Math.Min(response.Length - start, ResponseChunkLength));
            var isLast = start + chunk.Length == response.Length;
            var count = leftoverCount + encoder.GetBytes(chunk, bytes.AsSpan(leftoverCount), flush: isLast);
            Base64.EncodeToUtf8(bytes.AsSpan(0, count), base64, out var consumed, out var written, isLast);

            // Base64 encodes groups of three bytes. Carry any leftover bytes over to the next chunk.
            leftoverCount = count - consumed;
            bytes.AsSpan(consumed, leftoverCount).CopyTo(bytes);
            timeout.CancelAfter(ClientTimeout);
            await output.WriteAsync(base64.AsMemory(0, written), timeout.Token);
        }
    }

    private async Task<string> ParseAndSubmitCommandAsync(string line, CancellationToken stop)
    {
        if (line.Length == 0)
        {
            return $"    SERVER: ERROR: INVALID COMMAND '', USE 1-{FileCommand.MaxCommandLineLength} BYTES IN BASE64\n";
        }

        if (!FileCommand.TryParse(line, out var command))
        {
            return $"    SERVER: ERROR: INVALID COMMAND '{line}'\n";
        }

        print($"MAIN_WORKER: CARRYING OUT TASK: {line}");
        var response = await loop.SubmitRequestAsync(new ClientRequest(command), stop);
        return ((ClientResponse)response).Text;
    }
}
