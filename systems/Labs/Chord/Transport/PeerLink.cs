using System.Threading.Channels;
using Grpc.Core;
using Ordo.CommandLine;
using Ordo.Systems.Labs.Chord.Services;
using Ordo.Systems.Labs.Chord.V1;

namespace Ordo.Systems.Labs.Chord.Transport;

/// <summary>
/// An outgoing message stream to one peer. Messages that are queued during a write form the next batch.
/// </summary>
/// <remarks>
/// A link does not reconnect. If its stream breaks, the peer is considered unreachable, and the next message opens a
/// new link.
/// </remarks>
internal sealed class PeerLink : IAsyncDisposable
{
    /// <summary>The capacity of the send queue. If it overflows, the peer is considered failed.</summary>
    private const int MaxQueuedEnvelopes = 16 * 1024;

    private const long MaxQueuedBytes = 32 * 1024 * 1024;

    /// <summary>
    /// The batch size in bytes at which the link stops adding messages. The last message may take a batch over this
    /// size. The value leaves room for that message within the peer's size limit.
    /// </summary>
    private const int BatchThresholdBytes = 64 * 1024;

    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan KeepAliveInterval = TimeSpan.FromSeconds(2);

    /// <summary>How long a graceful close waits for the peer to confirm that it has read the stream.</summary>
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(2);

    private readonly Channel<(Envelope Envelope, int Bytes)> _sendQueue = Channel.CreateBounded<(Envelope, int)>(
        new BoundedChannelOptions(MaxQueuedEnvelopes)
        {
            SingleReader = true,
            SingleWriter = true,
            FullMode = BoundedChannelFullMode.Wait,
        }
    );

    private readonly CancellationTokenSource _streamCancellation = new();
    private readonly PeerChannel _channel;
    private readonly string _ringSettings;
    private readonly Action<PeerLink, Status> _onConnectionLost;
    private readonly Task _sendStreamTask;
    private long _queuedBytes;

    /// <summary>Opens the stream in the background.</summary>
    /// <param name="onConnectionLost">
    /// Called with the status if the stream ends before the link is disposed. The link calls it at most once, on any
    /// thread.
    /// </param>
    public PeerLink(HostAndPort address, string ringSettings, Action<PeerLink, Status> onConnectionLost)
    {
        PeerAddress = address.ToString();
        _ringSettings = ringSettings;
        _onConnectionLost = onConnectionLost;
        _channel = new PeerChannel(address, ConnectTimeout, KeepAliveInterval);
        _sendStreamTask = Task.Run(RunSendStreamAsync);
    }

    public string PeerAddress { get; }

    /// <summary>Records how recently the link was used. A full pool closes the link with the lowest value.</summary>
    public long LastUseSequenceNumber { get; set; }

    /// <summary>Queues a message, or returns false if the queue is full.</summary>
    public bool TryEnqueue(Envelope envelope)
    {
        var bytes = envelope.CalculateSize();
        return Interlocked.Add(ref _queuedBytes, bytes) <= MaxQueuedBytes
            && _sendQueue.Writer.TryWrite((envelope, bytes));
    }

    /// <summary>Sends the queued messages and then closes the link.</summary>
    public async Task FlushAndCloseAsync()
    {
        _sendQueue.Writer.TryComplete();
        await Task.WhenAny(_sendStreamTask, Task.Delay(CloseTimeout));
        await DisposeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        _sendQueue.Writer.TryComplete();
        await _streamCancellation.CancelAsync();
        await _sendStreamTask;
        _channel.Dispose();
        _streamCancellation.Dispose();
    }

    private async Task RunSendStreamAsync()
    {
        var headers = new Metadata { { RingPeerService.RingSettingsHeader, _ringSettings } };
        using var call = new Ring.RingClient(_channel.Invoker).SendMessages(
            headers,
            cancellationToken: _streamCancellation.Token
        );
        var writeTask = WriteBatchesAsync(call.RequestStream);
        await ((Task)call.ResponseAsync).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!_streamCancellation.IsCancellationRequested)
        {
            _onConnectionLost(this, call.GetStatus());
        }

        // Pending writes fail once the call has ended. Ignore their exceptions, because a lost connection was already
        // reported above.
        await writeTask.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task WriteBatchesAsync(IClientStreamWriter<Batch> stream)
    {
        var reader = _sendQueue.Reader;
        while (await reader.WaitToReadAsync())
        {
            var batch = new Batch();
            var bytes = 0;
            while (bytes < BatchThresholdBytes && reader.TryRead(out var next))
            {
                batch.Envelopes.Add(next.Envelope);
                bytes += next.Bytes;
            }

            await stream.WriteAsync(batch);
            Interlocked.Add(ref _queuedBytes, -bytes);
        }

        await stream.CompleteAsync();
    }
}
