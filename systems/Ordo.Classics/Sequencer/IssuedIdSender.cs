using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Threading.Channels;
using Ordo.Classics.Core;
using Ordo.Classics.Core.Sequencer;
using Ordo.Classics.Hosting;

namespace Ordo.Classics.Sequencer;

/// <summary>Sends IDs to one server, each on its own connection, and reports the outcomes to the sequencer.</summary>
/// <remarks>
/// A connection is opened only after the previous ID has been written, so the server accepts the IDs in order. The
/// sender does not wait for the acknowledgment in between.
/// </remarks>
internal sealed class IssuedIdSender(IPEndPoint server, NodeEventLoop<SequencerMessage> loop, Action<string> print)
{
    private const int MaxQueuedIds = 4 * ServerDeliveryProgress.MaxInFlightIds;

    /// <summary>
    /// The longest time that a connection waits for an acknowledgment. This exceeds the interval at which the sequencer
    /// retries a silent server. A server that resumes after a long pause therefore finds an open connection on which it
    /// can still respond.
    /// </summary>
    private static readonly TimeSpan MaxConnectionLifetime =
        ServerDeliveryProgress.ResendTimeout + (5 * ServerDeliveryProgress.ProbeTimeout);

    private readonly Channel<long> _queuedIds = Channel.CreateBounded<long>(MaxQueuedIds);
    private readonly Address _serverAddress = Address.ForNode(server.Port);

    /// <summary>Whether an invalid response has been printed since the server's last acknowledgment.</summary>
    private bool _hasPrintedInvalidResponse;

    /// <summary>Queues an ID. If the queue is full, the ID is dropped, and the sequencer resends it later.</summary>
    public void EnqueueId(long id) => _queuedIds.Writer.TryWrite(id);

    public async Task RunAsync(CancellationToken stop)
    {
        var previousId = 0L;
        var previousResponse = Task.CompletedTask;
        while (true)
        {
            var id = await _queuedIds.Reader.ReadAsync(stop);
            if (await TryConnectAndSendIdAsync(id, stop) is not { } connection)
            {
                while (_queuedIds.Reader.TryRead(out _))
                {
                    // Discard the queued IDs, because they would otherwise arrive before the ID that could not be sent.
                    // The sequencer resends them later.
                }

                await loop.PostDisconnectAsync(_serverAddress, stop);
                continue;
            }

            // Report the responses to consecutive IDs in order. Any other ID is a retry, for example 5 after 8. Report
            // the response to a retry without waiting for earlier responses.
            print($"Broadcasting to server {server.Port}");
            var predecessor = id == previousId + 1 ? previousResponse : Task.CompletedTask;
            previousResponse = ReadAndPostServerResponseAsync(connection, id, predecessor, stop);
            previousId = id;
        }
    }

    private static CancellationTokenSource CreateTimeoutSource(CancellationToken stop)
    {
        var timeout = CancellationTokenSource.CreateLinkedTokenSource(stop);
        timeout.CancelAfter(MaxConnectionLifetime);
        return timeout;
    }

    /// <summary>Reads until the server closes the connection. The result is empty if the connection breaks.</summary>
    private static async Task<ReadOnlyMemory<byte>> ReadResponseAsync(Socket connection, CancellationToken cancellation)
    {
        var buffer = new byte[SequencerWireFormat.MaxMessageBytes];
        var length = 0;
        try
        {
            while (
                length < buffer.Length
                && await connection.ReceiveAsync(buffer.AsMemory(length), cancellation) is > 0 and var count
            )
            {
                length += count;
            }

            return buffer.AsMemory(0, length);
        }
        catch (SocketException)
        {
            return ReadOnlyMemory<byte>.Empty;
        }
    }

    /// <returns>The connection that carries the ID, or null if the server cannot be reached.</returns>
    private async Task<Socket?> TryConnectAndSendIdAsync(long id, CancellationToken stop)
    {
        using var timeout = CreateTimeoutSource(stop);
        Socket? connection = null;
        try
        {
            connection = new Socket(server.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            await connection.ConnectAsync(server, timeout.Token);

            // The send cannot be canceled, because a server of the original course project crashes if a connection
            // closes without carrying an ID.
            await connection.SendAsync(SequencerWireFormat.EncodeId(id), CancellationToken.None);
            return connection;
        }
        catch (Exception error) when (error is SocketException or OperationCanceledException)
        {
            connection?.Dispose();
            return null;
        }
    }

    private async Task ReadAndPostServerResponseAsync(
        Socket connection,
        long id,
        Task predecessor,
        CancellationToken stop
    )
    {
        using var timeout = CreateTimeoutSource(stop);
        try
        {
            await predecessor;
            var response = await ReadResponseAsync(connection, timeout.Token);

            // The server has closed its side. Reset the connection, so that neither side enters TIME_WAIT. Each ID uses
            // a new connection, and a normal close would tie up that connection's port pair for a minute.
            connection.Close(timeout: 0);
            if (SequencerWireFormat.ParseAcknowledgment(response.Span, id) is { } acknowledged)
            {
                Volatile.Write(ref _hasPrintedInvalidResponse, false);
                print($"{server.Port} Server is sending the id b'{Encoding.ASCII.GetString(response.Span).Trim()}'");
                await loop.PostMessageAsync(_serverAddress, SequencerMessage.Acknowledgment(acknowledged), stop);
            }
            else
            {
                PrintInvalidResponse(response.Span, id);
                await loop.PostMessageAsync(_serverAddress, SequencerMessage.ClosedWithoutAck(id), stop);
            }
        }
        catch (OperationCanceledException)
        {
            // The server did not respond in time, or the process is stopping. Nothing is reported, because the
            // sequencer detects a missing acknowledgment with its own timeout.
        }
        finally
        {
            connection.Dispose();
        }
    }

    private void PrintInvalidResponse(ReadOnlySpan<byte> response, long id)
    {
        // An empty response is not printed as an error. The original project's servers close the connection without
        // responding when an ID arrives out of order.
        if (!response.IsEmpty && !Interlocked.Exchange(ref _hasPrintedInvalidResponse, true))
        {
            print(
                $"Server {server.Port} responded with {SequencerWireFormat.FormatForDisplay(response)} instead "
                    + $"of b'{id}'. "
                    + "A server must respond with the ID that it received."
            );
        }
    }
}
