using System.Threading.Channels;
using Ordo.Olympics.Core;
using Ordo.Systems.Core;

namespace Ordo.Olympics.Api;

/// <summary>
/// Sends multicast messages to a non-Ordo front end, as <c>multicastMsg</c> and <c>multicastAck</c> calls.
/// </summary>
/// <remarks>Each call waits for the response to the previous one, which makes the channel FIFO.</remarks>
internal sealed class HttpMulticastLink : IMulticastLink
{
    private const int MaxQueuedCalls = 100_000;

    private readonly Channel<string> _queuedRequestPaths = Channel.CreateBounded<string>(MaxQueuedCalls);
    private readonly CancellationTokenSource _stopTokenSource;
    private readonly long _viewNumber;
    private readonly string _selfAddress;
    private volatile bool _isBroken;

    /// <param name="address">The address of the non-Ordo front end.</param>
    /// <param name="view">The ID of the <see cref="GroupView"/> that the non-Ordo front end belongs to.</param>
    /// <param name="self">The address of this front end.</param>
    public HttpMulticastLink(string address, long view, string self, CancellationToken stop)
    {
        (_viewNumber, _selfAddress) = (view, self);
        _stopTokenSource = CancellationTokenSource.CreateLinkedTokenSource(stop);
        _ = RunSendLoopAsync(address, _stopTokenSource.Token);
    }

    public bool IsBroken => _isBroken;

    public void Send(IReadOnlyList<MulticastFrame> frames)
    {
        foreach (
            var call in frames
                .Where(frame => frame.View == _viewNumber)
                .SelectMany(frame => ToRequestPaths(frame.Message))
        )
        {
            if (_isBroken || !_queuedRequestPaths.Writer.TryWrite(call))
            {
                _isBroken = true;
                return;
            }
        }
    }

    public void Dispose()
    {
        _stopTokenSource.Cancel();
        _stopTokenSource.Dispose();
    }

    /// <summary>
    /// Converts a message to HTTP calls. The HTTP protocol has no batches, so each request needs its own call. The
    /// protocol also expects the sender to acknowledge its own requests.
    /// </summary>
    private IEnumerable<string> ToRequestPaths(GroupMessage message)
    {
        if (message is GroupMessage.ClientRequestBatch request)
        {
            foreach (var timestamp in request.GetTimestamps())
            {
                yield return $"multicastMsg/{timestamp.Time}/{timestamp.Sender}/{timestamp.Time}";
                yield return FormatAckPath(timestamp.Time, timestamp);
            }
        }
        else if (message is GroupMessage.Ack ack)
        {
            foreach (var timestamp in ack.Acknowledged.GetTimestamps())
            {
                yield return FormatAckPath(ack.Clock, timestamp);
            }
        }
    }

    private string FormatAckPath(long clock, LamportTimestamp message) =>
        $"multicastAck/{clock}/{message.Sender}/{message.Time}/{_selfAddress}";

    private async Task RunSendLoopAsync(string address, CancellationToken stop)
    {
        using var peerClient = new HttpRpcClient(ForeignMemberMulticastEndpoints.MulticastStallTimeout.TotalSeconds);
        try
        {
            await foreach (var call in _queuedRequestPaths.Reader.ReadAllAsync(stop))
            {
                if (!await peerClient.TrySendAsync(address, call, stop))
                {
                    return;
                }
            }
        }
        catch (OperationCanceledException)
        {
            // Cancellation is the normal way to end this loop when the link is disposed or the server stops.
        }
        finally
        {
            _isBroken = true;
        }
    }
}
