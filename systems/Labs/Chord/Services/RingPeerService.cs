using Grpc.Core;
using Ordo.Systems.Labs.Chord.Core.Maintenance;
using Ordo.Systems.Labs.Chord.Node;
using Ordo.Systems.Labs.Chord.Transport;
using Ordo.Systems.Labs.Chord.V1;

namespace Ordo.Systems.Labs.Chord.Services;

/// <summary>
/// Implements <c>ordo.chord.v1.Ring</c>, which receives messages from other nodes. An invalid message ends its stream
/// with INVALID_ARGUMENT.
/// </summary>
internal sealed class RingPeerService(Task<NodeHost> hostReady, CancellationToken stopping) : Ring.RingBase
{
    /// <summary>The request header that holds the sender's ID length, hash algorithm and replication factor.</summary>
    public const string RingSettingsHeader = "ordo-chord-ring";

    /// <summary>
    /// The size in bytes at which a message counts as large. After receiving a large message, the service stops reading
    /// the stream until that message has been processed. This limits the memory use of the event queue.
    /// </summary>
    private const int LargeMessageThresholdBytes = 32 * 1024;

    public override async Task<GetRingInfoResponse> GetRingInfo(GetRingInfoRequest request, ServerCallContext context)
    {
        if (!hostReady.IsCompletedSuccessfully)
        {
            return new GetRingInfoResponse();
        }

        var host = await hostReady;
        var localNodes = await host.InvokeOnEventLoopAsync(
            (nodes, _) =>
                nodes
                    .Where(node => node.State == NodeState.Member)
                    .Select(node => RingMessageCodec.ToWire(node.Self))
                    .ToList(),
            context.CancellationToken
        );
        return new GetRingInfoResponse
        {
            Ring = NodeHost.FormatRingSettings(host.Options),
            LocalNodes = { localNodes },
        };
    }

    public override async Task<SendMessagesResponse> SendMessages(
        IAsyncStreamReader<Batch> requestStream,
        ServerCallContext context
    )
    {
        var host = await hostReady.WaitAsync(context.CancellationToken);
        var localRingName = NodeHost.FormatRingSettings(host.Options);
        if (context.RequestHeaders.GetValue(RingSettingsHeader) != localRingName)
        {
            throw new RpcException(
                new Status(
                    StatusCode.FailedPrecondition,
                    $"the ring settings differ. The receiving node uses {localRingName} "
                        + "(ID bits/hash algorithm/copies of each key). Start all nodes with the same settings"
                )
            );
        }

        string? sender = null;
        try
        {
            while (await requestStream.MoveNext(stopping))
            {
                foreach (var envelope in requestStream.Current.Envelopes)
                {
                    sender ??= envelope.From?.Address;
                    await HandleEnvelopeAsync(host, sender, envelope, context.CancellationToken);
                }
            }
        }
        catch (IOException)
        {
            // The peer has disconnected. No recovery is needed here, because the peer opens a new stream for its next
            // message.
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // This host is stopping. The peer will see the stream end.
        }

        return new SendMessagesResponse();
    }

    private static async ValueTask HandleEnvelopeAsync(
        NodeHost host,
        string? sender,
        Envelope envelope,
        CancellationToken cancellation
    )
    {
        if (
            RingMessageCodec.ToNodeRef(envelope.From) is not { } from
            || !RingMessageCodec.TryReadId(envelope.To, out var to)
            || RingMessageCodec.Decode(envelope) is not { } message
        )
        {
            throw new RpcException(new Status(StatusCode.InvalidArgument, "malformed ring message"));
        }

        if (from.Address != sender || sender == host.Address)
        {
            var error =
                $"invalid sender: {sender} opened this stream, but the message claims to come from {from.Address}";
            throw new RpcException(new Status(StatusCode.InvalidArgument, error));
        }

        await host.EnqueueReceivedMessageAsync(
            from,
            to,
            message,
            envelope.CalculateSize() >= LargeMessageThresholdBytes,
            cancellation
        );
    }
}
