using System.Net.Sockets;
using System.Text.Json;
using System.Threading.Channels;
using Google.Protobuf;
using Grpc.Core;
using Ordo.Systems.Labs.Chord.Core;
using Ordo.Systems.Labs.Chord.Protocol;
using Ordo.Systems.Shared.Core;
using Ordo.Systems.Shared.Hosting;

namespace Ordo.Systems.Labs.Chord.Server;

/// <summary>Sends messages to other servers through gRPC, each at most once. It is not thread-safe.</summary>
/// <param name="onRefused">
/// Called when a server's port refuses the connection. Nothing more is sent there until the call has returned, so the
/// registry handles the refusal before a new process at that address can join.
/// </param>
internal sealed class PeerSender(Address self, Func<Address, CancellationToken, ValueTask> onRefused) : IAsyncDisposable
{
    private const int MaxQueuedMessagesPerPeer = 8192;

    private static readonly TimeSpan FlushTimeout = TimeSpan.FromSeconds(1);

    private readonly Dictionary<Address, (ChannelWriter<ChordMessage> Queue, Task Sending)> _links = [];
    private readonly CancellationTokenSource _stop = new();

    /// <summary>Queues a message. It is lost if the queue is full or the connection fails.</summary>
    public void Send(Address peer, ChordMessage message)
    {
        if (!_links.TryGetValue(peer, out var link))
        {
            var queue = Channel.CreateBounded<ChordMessage>(MaxQueuedMessagesPerPeer);
            link = (queue.Writer, RunLinkAsync(peer, queue.Reader));
            _links.Add(peer, link);
        }

        link.Queue.TryWrite(message);
    }

    /// <summary>Sends the queued messages first, because they include the last responses of a leaving node.</summary>
    public async ValueTask DisposeAsync()
    {
        foreach (var link in _links.Values)
        {
            link.Queue.Complete();
        }

        _stop.CancelAfter(FlushTimeout);
        await Task.WhenAll(_links.Values.Select(link => link.Sending))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    private async Task RunLinkAsync(Address peer, ChannelReader<ChordMessage> queue)
    {
        using var channel = GrpcChannelFactory.CreateForPeer(peer.ToHostAndPort().ToUri());
        var client = new ChordExtensions.ChordExtensionsClient(channel);
        while (await queue.WaitToReadAsync(_stop.Token))
        {
            List<ChordMessage> batch = [];
            while (batch.Count < MaxQueuedMessagesPerPeer && queue.TryRead(out var message))
            {
                batch.Add(message);
            }

            try
            {
                // On a slow link, a node repeats a large message before the first attempt has arrived.
                await SendBatchAsync(client, batch.Distinct());
            }
            catch (RpcException error) when (error.StatusCode == StatusCode.Unimplemented)
            {
                RejectionLog.Shared.Report(
                    $"The server at {peer.ToHostAndPort()} has rejected a message.",
                    $"Check that it is a server of this ring. It says: {error.Status.Detail}"
                );
            }
            catch (RpcException error)
            {
                var cause = error.Status.DebugException?.GetBaseException();
                if (cause is SocketException { SocketErrorCode: SocketError.ConnectionRefused })
                {
                    await onRefused(peer, _stop.Token);
                }
            }
        }
    }

    private async Task SendBatchAsync(ChordExtensions.ChordExtensionsClient client, IEnumerable<ChordMessage> batch)
    {
        // The call has no deadline, because a large batch can take long on a slow link. The channel detects partitions.
        using var call = client.Deliver(cancellationToken: _stop.Token);

        // A failed write throws exceptions of various types. The response reports the same failure as an RpcException.
        await WriteBatchAsync(call.RequestStream, batch).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await call;
    }

    private async Task WriteBatchAsync(IClientStreamWriter<PeerMessage> stream, IEnumerable<ChordMessage> batch)
    {
        stream.WriteOptions = new WriteOptions(WriteFlags.BufferHint);
        foreach (var message in batch)
        {
            var json = ByteString.CopyFrom(JsonSerializer.SerializeToUtf8Bytes(message, ChordJson.Options));
            await stream.WriteAsync(new PeerMessage { Sender = self.Number, Json = json }, _stop.Token);
        }

        await stream.CompleteAsync();
    }
}
