using Grpc.Core;
using Ordo.Systems.Labs.Chord.Core;
using Ordo.Systems.Labs.Chord.Core.Messages;
using Ordo.Systems.Labs.Chord.Node;
using Ordo.Systems.Labs.Chord.Protocol;

namespace Ordo.Systems.Labs.Chord.Services;

/// <summary>Implements the node methods of <c>ChordServices</c>, the document's protocol.</summary>
/// <param name="hostReady">Completes when the host has joined its ring. Calls wait for it.</param>
internal sealed class NodeService(Task<NodeHost> hostReady) : ChordServices.ChordServicesBase
{
    /// <summary>Returns the fingers in order and without duplicates. A node that is alone lists only itself.</summary>
    private static List<NodeRef> GetDistinctFingers(ChordNode node) =>
        [.. node.RoutingTable.Fingers.Select(finger => finger ?? node.Self).Distinct()];

    public override async Task<save_output> save(save_input request, ServerCallContext context)
    {
        var (host, outcome) = await GrpcKeyOperations.ExecuteAsync(
            hostReady,
            OperationKind.PutIfAbsent,
            request.Key,
            request.Text,
            context.CancellationToken
        );
        return new save_output
        {
            State = outcome.Kind == OutcomeKind.Success,
            Message = FormatNodeId(host, outcome.Owner!),
        };
    }

    public override async Task<remove_output> remove(remove_input request, ServerCallContext context)
    {
        var (host, outcome) = await GrpcKeyOperations.ExecuteAsync(
            hostReady,
            OperationKind.Remove,
            request.Key,
            null,
            context.CancellationToken
        );
        var removed = outcome.Kind == OutcomeKind.Success;
        return new remove_output
        {
            State = removed,
            Message = removed ? FormatNodeId(host, outcome.Owner!) : ProtocolStrings.KeyToRemoveNotFoundMessage,
        };
    }

    public override async Task<find_output> find(find_input request, ServerCallContext context)
    {
        var (host, outcome) = await GrpcKeyOperations.ExecuteAsync(
            hostReady,
            OperationKind.Find,
            request.Key,
            null,
            context.CancellationToken
        );
        var found = outcome.Kind == OutcomeKind.Success;
        var id = host.Options.IdSpace.ToInt32(outcome.Owner!.Id);
        return new find_output
        {
            State = found,
            Id = id,
            Addr = outcome.Owner.Address,
            Message = found
                ? ProtocolStrings.FormatKeyFound(request.Key, id)
                : ProtocolStrings.FormatKeyNotFound(request.Key, id),
        };
    }

    /// <summary>Only an original node makes this call. Ordo's nodes transfer keys with their own messages.</summary>
    public override Task<deligate_output> deligate_ids(deligate_input request, ServerCallContext context) =>
        throw ForeignNodeError.Create();

    public override async Task<gft_output> get_finger_table(gft_input request, ServerCallContext context)
    {
        var host = await hostReady.WaitAsync(context.CancellationToken);
        var space = host.Options.IdSpace;
        return await host.InvokeOnEventLoopAsync(
            (nodes, _) =>
                new gft_output
                {
                    Id = space.ToInt32(nodes[0].Self.Id),
                    FingerTable =
                    {
                        GetDistinctFingers(nodes[0])
                            .Select(node => new NodeEntry(space.ToInt32(node.Id), node.Address).ToString()),
                    },
                },
            context.CancellationToken
        );
    }

    public override Task<connection_type_output> connection_type(
        connection_type_input request,
        ServerCallContext context
    ) => Task.FromResult(new connection_type_output { Type = ProtocolStrings.NodePeerType, IsOrdo = true });

    public override Task<register_output> register(register_input request, ServerCallContext context) =>
        throw CreateRegistryOnlyMethodError("register");

    public override Task<deregister_output> deregister(deregister_input request, ServerCallContext context) =>
        throw CreateRegistryOnlyMethodError("deregister");

    public override Task<pft_output> populate_finger_table(pft_input request, ServerCallContext context) =>
        throw CreateRegistryOnlyMethodError("populate_finger_table");

    public override Task<gci_output> get_chord_info(gci_input request, ServerCallContext context) =>
        throw CreateRegistryOnlyMethodError("get_chord_info");

    private static RpcException CreateRegistryOnlyMethodError(string method) =>
        new(new Status(StatusCode.Unimplemented, $"This server is a node. Call {method} on the registry."));

    private static string FormatNodeId(NodeHost host, NodeRef owner) => $"{host.Options.IdSpace.ToInt32(owner.Id)}";
}
