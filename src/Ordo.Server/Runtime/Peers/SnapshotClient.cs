using System.IO.Pipelines;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Replication.Wire;
using Ordo.Shared;

namespace Ordo.Server.Runtime;

/// <summary>
/// Sends the calls of a snapshot transfer. They have a connection of their own, so that the replies do not delay
/// heartbeats and log entries.
/// </summary>
internal sealed partial class SnapshotClient(
    PeerLinks links,
    Action<MemberInput> report,
    TimeProvider clock,
    ILogger log
)
{
    private readonly LogThrottle _logThrottle = new(clock);

    // The member waits only for its newest call.
    private readonly Channel<SnapshotCall> _calls = Channel.CreateBounded<SnapshotCall>(
        new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropOldest }
    );

    private (Stream Stream, PipeReader Reader)? _connection;

    /// <summary>Starts a call, and cancels the previous one if it is still pending.</summary>
    public void Send(SnapshotCall call) => _calls.Writer.TryWrite(call);

    public async Task RunAsync(CancellationToken stop)
    {
        try
        {
            await foreach (var call in _calls.Reader.ReadAllAsync(stop))
            {
                using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(stop);
                var reply = CallAsync(call, cancellation.Token);
                await Task.WhenAny(reply, _calls.Reader.WaitToReadAsync(cancellation.Token).AsTask());
                await cancellation.CancelAsync();
                report(new SnapshotReplyInput(call, await reply));
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            await DisconnectAsync();
        }
    }

    private async Task<SnapshotReply> CallAsync(SnapshotCall call, CancellationToken cancellation)
    {
        try
        {
            // Every attempt starts with the manifest. The old connection may be broken or lead to another sender.
            if (call.Request is ManifestRequest || _connection is null)
            {
                await DisconnectAsync();
                var opened = await links.OpenSnapshotConnectionAsync(call.To, cancellation);
                _connection = (opened, PipeReader.Create(opened, new StreamPipeReaderOptions(bufferSize: 64 * 1024)));
            }

            var (stream, reader) = _connection.Value;
            var request = new ByteWriter();
            PeerFrameCodec.Write(request, call.Request);
            await stream.WriteAsync(request.WrittenMemory, cancellation);
            var frame = await PeerLink.ReadFrameAsync(reader, int.MaxValue, cancellation);
            return PeerMessageCodec.TryRead(frame.Payload) as SnapshotReply
                ?? throw new IOException("The connection ended without a valid reply.");
        }
        catch (Exception failure)
            when (failure is IOException or SocketException or AuthenticationException or OperationCanceledException)
        {
            var reason = failure is OperationCanceledException ? "The member did not reply." : failure.Message;
            if (_logThrottle.TryAcquireLogPermit(reason))
            {
                LogCallFailed(call.To.Value, reason);
            }

            return new SnapshotUnavailable();
        }
    }

    private async Task DisconnectAsync()
    {
        if (_connection is { } connection)
        {
            _connection = null;
            await connection.Reader.CompleteAsync(); // This also closes the stream.
        }
    }

    [LoggerMessage(
        EventId = 80,
        Level = LogLevel.Information,
        Message = "The snapshot transfer from member {Peer} was interrupted: {Reason}"
    )]
    private partial void LogCallFailed(int peer, string reason);
}
