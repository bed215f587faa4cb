using System.Threading.Channels;
using Grpc.Core;
using Ordo.Chord.Services;
using Ordo.Chord.V1;
using Ordo.CommandLine;

namespace Ordo.Chord.Transport;

/// <summary>
/// The way to one other address: a stream that this node alone writes. What gathers while a batch is under way leaves
/// with the next. It is made for one stream: when that breaks, whoever is there counts as out of reach, and the next
/// message takes a new link.
/// </summary>
internal sealed class PeerLink : IAsyncDisposable
{
    /// <summary>
    /// Envelopes that may wait. More do only when the other side stands still, and is better taken for gone.
    /// </summary>
    private const int MaxQueuedEnvelopes = 16 * 1024;

    /// <summary>Bytes of the envelopes that may wait: some of the largest.</summary>
    private const long MaxQueuedBytes = 32 * 1024 * 1024;

    /// <summary>
    /// From this size on a batch is full: with the largest envelope as its last the other side still takes it.
    /// </summary>
    private const int BatchThresholdBytes = 64 * 1024;

    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan KeepAliveInterval = TimeSpan.FromSeconds(2);

    /// <summary>
    /// How long the other side may take to say that it has read everything, when a link is not needed any more.
    /// </summary>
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

    /// <summary>Opens the way.</summary>
    /// <param name="onConnectionLost">
    /// Called at most once, by any thread, when the stream ends and was not to: with the reason.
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

    /// <summary>When it was last used, as a number that grows: for whoever has too many links.</summary>
    public long LastUseSequenceNumber { get; set; }

    /// <summary>Sends a message; false when too many wait already.</summary>
    public bool TryEnqueue(Envelope envelope)
    {
        var bytes = envelope.CalculateSize();
        return Interlocked.Add(ref _queuedBytes, bytes) <= MaxQueuedBytes
            && _sendQueue.Writer.TryWrite((envelope, bytes));
    }

    /// <summary>Closes the link once what waits has been sent. Nobody counts as out of reach by that.</summary>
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

        await writeTask.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // It fails when the call has ended, which was told.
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
