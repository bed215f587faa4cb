using Grpc.Core;
using Ordo.Chord.Core.Maintenance;
using Ordo.Chord.Node;
using Ordo.Chord.Transport;
using Ordo.Chord.V1;

namespace Ordo.Chord.Services;

/// <summary>
/// <c>ordo.chord.v1.Ring</c>: what other nodes say; INVALID_ARGUMENT ends a stream that no node could send.
/// </summary>
internal sealed class RingPeerService(Task<NodeHost> hostReady, CancellationToken stopping) : Ring.RingBase
{
    /// <summary>The header that says which ring a node is of.</summary>
    public const string RingSettingsHeader = "ordo-chord-ring";

    /// <summary>
    /// From this size on a stream waits until the loop has the message, so that little waits for the loop.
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
                new Status(StatusCode.FailedPrecondition, $"this is another ring: it is {localRingName}")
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
            // The other side is gone.
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // Whoever speaks here finds out that the stream has ended.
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
            throw new RpcException(new Status(StatusCode.InvalidArgument, "this is no message between nodes"));
        }

        if (from.Address != sender || sender == host.Address)
        {
            var error =
                $"a stream is of one address, {sender}, and this message says that it comes from {from.Address}";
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
