using Grpc.Core;
using Ordo.Systems.Labs.Chord.Core;
using Ordo.Systems.Labs.Chord.Node;
using Ordo.Systems.Labs.Chord.Transport;
using Ordo.Systems.Labs.Chord.V1;
using OperationKind = Ordo.Systems.Labs.Chord.Core.Messages.OperationKind;
using OutcomeKind = Ordo.Systems.Labs.Chord.Core.Messages.OutcomeKind;

namespace Ordo.Systems.Labs.Chord.Services;

/// <summary>
/// Implements <c>ordo.chord.v1.Chord</c>, the client API in the file <c>ordo/chord/v1/chord.proto</c>.
/// </summary>
internal sealed class ChordService(Task<NodeHost> hostReady) : V1.Chord.ChordBase
{
    /// <summary>Describes a node's current state, or returns null if this host has no node with the ID.</summary>
    public static NodeDescription? CreateNodeDescription(IReadOnlyList<ChordNode> nodes, RingId? id)
    {
        var node = id is null ? nodes[0] : nodes.FirstOrDefault(node => node.Self.Id == id);
        if (node is null)
        {
            return null;
        }

        var keys = node.Store.CountLiveKeys(node.OwnedRange.Start, node.Self.Id);
        return new NodeDescription
        {
            Self = RingMessageCodec.ToWire(node.Self),
            Bits = node.Options.IdSpace.Bits,
            Hash = node.Options.IdSpace.HashAlgorithm == KeyHashAlgorithm.Sha1 ? "sha1" : "adler32",
            Mode = node.Options.UsesRegistry ? "registry" : "ring",
            Replicas = node.Options.ReplicationFactor,
            Predecessor = node.RoutingTable.Predecessor is { } predecessor
                ? RingMessageCodec.ToWire(predecessor)
                : null,
            Successors = { node.RoutingTable.Successors.Select(RingMessageCodec.ToWire) },
            Fingers = { GroupConsecutiveFingers(node) },
            KeyCount = keys,
            ReplicaCount = node.Store.LiveKeyCount - keys,
            RangeStart = RingMessageCodec.ToWire(node.OwnedRange.Start),
            LocalNodes = { nodes.Select(localNode => RingMessageCodec.ToWire(localNode.Self)) },
        };
    }

    /// <summary>Groups consecutive fingers that point to the same node.</summary>
    private static IEnumerable<Finger> GroupConsecutiveFingers(ChordNode node)
    {
        var fingers = node.RoutingTable.Fingers;
        for (var first = 0; first < fingers.Count; )
        {
            var last = first;
            while (last + 1 < fingers.Count && fingers[last + 1] == fingers[first])
            {
                last++;
            }

            yield return new Finger
            {
                FirstIndex = first,
                LastIndex = last,
                Start = RingMessageCodec.ToWire(node.Options.IdSpace.GetFingerStart(node.Self.Id, first)),
                Node = RingMessageCodec.ToWire(fingers[first] ?? node.Self),
            };
            first = last + 1;
        }
    }

    public override async Task<GetReply> Get(GetRequest request, ServerCallContext context)
    {
        var (_, outcome) = await GrpcKeyOperations.ExecuteAsync(
            hostReady,
            OperationKind.Get,
            request.Key,
            null,
            context.CancellationToken
        );
        return outcome.Kind == OutcomeKind.Success
            ? new GetReply { Text = outcome.Text ?? "", Owner = RingMessageCodec.ToWire(outcome.Owner!) }
            : throw new RpcException(
                new Status(
                    StatusCode.NotFound,
                    $"the key does not exist on {outcome.Owner!.Address}, the node that is responsible for it"
                )
            );
    }

    public override async Task<PutReply> Put(PutRequest request, ServerCallContext context)
    {
        var kind = request.OnlyIfAbsent ? OperationKind.PutIfAbsent : OperationKind.Put;
        var (_, outcome) = await GrpcKeyOperations.ExecuteAsync(
            hostReady,
            kind,
            request.Key,
            request.Text,
            context.CancellationToken
        );
        return new PutReply
        {
            Saved = outcome.Kind == OutcomeKind.Success,
            Owner = RingMessageCodec.ToWire(outcome.Owner!),
        };
    }

    public override async Task<RemoveReply> Remove(RemoveRequest request, ServerCallContext context)
    {
        var (_, outcome) = await GrpcKeyOperations.ExecuteAsync(
            hostReady,
            OperationKind.Remove,
            request.Key,
            null,
            context.CancellationToken
        );
        return new RemoveReply
        {
            Removed = outcome.Kind == OutcomeKind.Success,
            Owner = RingMessageCodec.ToWire(outcome.Owner!),
        };
    }

    public override async Task<LookupReply> Lookup(LookupRequest request, ServerCallContext context)
    {
        var (host, outcome) = await GrpcKeyOperations.ExecuteAsync(
            hostReady,
            OperationKind.Find,
            request.Key,
            null,
            context.CancellationToken
        );
        var keyId = host.Options.IdSpace.HashKey(request.Key);
        return new LookupReply
        {
            KeyId = RingMessageCodec.ToWire(keyId),
            Path = { outcome.VisitedNodes.Select(RingMessageCodec.ToWire) },
            Found = outcome.Kind == OutcomeKind.Success,
        };
    }

    public override async Task<NodeDescription> Describe(DescribeRequest request, ServerCallContext context)
    {
        var host = await hostReady.WaitAsync(context.CancellationToken);
        RingId? id = null;
        if (request.HasId)
        {
            id = RingMessageCodec.TryReadId(request.Id, out var parsedId)
                ? parsedId
                : throw new RpcException(
                    new Status(StatusCode.InvalidArgument, $"a node ID must have {RingId.BitCount / 8} bytes")
                );
        }

        return await host.InvokeOnEventLoopAsync(
            (nodes, _) => CreateNodeDescription(nodes, id),
            context.CancellationToken
        )
            ?? throw new RpcException(
                new Status(StatusCode.NotFound, "no node at this address has the requested node ID")
            );
    }
}
