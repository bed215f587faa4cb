using Grpc.Core;
using Ordo.Chord.Core;
using Ordo.Chord.Core.Keys;
using Ordo.Chord.Core.Messages;
using Ordo.Chord.Legacy;
using Ordo.Chord.Node;
using Ordo.Chord.RegistryMode;

namespace Ordo.Chord.Services;

/// <summary>Implements the node methods of <c>ChordServices</c>. See Chord's <c>docs/PROTOCOL.md</c>.</summary>
/// <param name="hostReady">Completes when the host has joined its ring. Calls wait for it.</param>
/// <param name="refreshTable">
/// Fetches the registry's table again. This service calls the function when another node requests a key handover, and
/// passes the first requested key ID.
/// </param>
internal sealed class LegacyNodeService(Task<NodeHost> hostReady, Func<int, CancellationToken, Task> refreshTable)
    : ChordServices.ChordServicesBase
{
    /// <summary>
    /// The size limit for the entries in a handover response, in bytes. It keeps the response below gRPC's default
    /// limit of 4 MiB. If some entries do not fit, this node later sends them to their new owner one by one.
    /// </summary>
    private const int MaxHandoverResponseBytes = 3 * 1024 * 1024;

    /// <summary>Returns the fingers in order and without duplicates. A node that is alone lists only itself.</summary>
    public static List<NodeRef> GetDistinctFingers(ChordNode node) =>
        [.. node.RoutingTable.Fingers.Select(finger => finger ?? node.Self).Distinct()];

    public override async Task<save_output> save(save_input request, ServerCallContext context)
    {
        var host = await hostReady.WaitAsync(context.CancellationToken);
        if (
            await host.ImportKeyFromDepartedNodeAsync(request.Key, request.Text, context.CancellationToken) is { } isNew
        )
        {
            var self = await host.InvokeOnEventLoopAsync((nodes, _) => nodes[0].Self, context.CancellationToken);
            return new save_output { State = isNew, Message = FormatNodeId(host, self) };
        }

        var (_, outcome) = await GrpcKeyOperations.ExecuteAsync(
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
            Message = removed ? FormatNodeId(host, outcome.Owner!) : LegacyProtocolStrings.KeyToRemoveNotFoundMessage,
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
        var id = host.Options.IdSpace.ToLegacyId(outcome.Owner!.Id);
        return new find_output
        {
            State = found,
            Id = id,
            Addr = outcome.Owner.Address,
            Message = found
                ? LegacyProtocolStrings.FormatKeyFound(request.Key, id)
                : LegacyProtocolStrings.FormatKeyNotFound(request.Key, id),
        };
    }

    /// <summary>
    /// Hands entries over to a non-Ordo node. An entry is deleted here only if this node no longer owns it.
    /// </summary>
    public override async Task<deligate_output> deligate_ids(deligate_input request, ServerCallContext context)
    {
        var host = await hostReady.WaitAsync(context.CancellationToken);
        if (request.Ids.Count == 0)
        {
            return new deligate_output();
        }

        await refreshTable(request.Ids[0], context.CancellationToken);
        var space = host.Options.IdSpace;
        var ids = request.Ids.Select(id => space.NumberToId(id)).ToHashSet();
        var deleted = new List<StoreEntry>();
        var response = await host.InvokeOnEventLoopAsync(
            (nodes, _) =>
            {
                var output = new deligate_output();
                var remainingBytes = MaxHandoverResponseBytes;
                foreach (var entry in GetLiveEntriesByKeyId(nodes[0], ids))
                {
                    remainingBytes -= entry.SizeInBytes;
                    if (remainingBytes < 0)
                    {
                        break;
                    }

                    output.Key.Add(space.ToLegacyId(entry.Name.KeyId));
                    output.Text.Add(entry.Text);
                    output.Name.Add(entry.Name.Key ?? "");
                    if (!nodes[0].OwnedRange.Owns(entry.Name.KeyId))
                    {
                        nodes[0].DeleteEntry(entry);
                        deleted.Add(entry);
                    }
                }

                return output;
            },
            CancellationToken.None
        );

        // The protocol has no acknowledgment. The response may be lost, and the caller may keep only one of the values
        // that share an ID.
        host.RescueFile.Append(deleted, RescueReason.Unacknowledged);
        return response;
    }

    public override async Task<gft_output> get_finger_table(gft_input request, ServerCallContext context)
    {
        var host = await hostReady.WaitAsync(context.CancellationToken);
        var space = host.Options.IdSpace;
        return await host.InvokeOnEventLoopAsync(
            (nodes, _) =>
                new gft_output
                {
                    Id = space.ToLegacyId(nodes[0].Self.Id),
                    FingerTable =
                    {
                        GetDistinctFingers(nodes[0])
                            .Select(node => new LegacyNodeEntry(space.ToLegacyId(node.Id), node.Address).ToString()),
                    },
                },
            context.CancellationToken
        );
    }

    public override Task<connection_type_output> connection_type(
        connection_type_input request,
        ServerCallContext context
    ) => Task.FromResult(new connection_type_output { Type = LegacyProtocolStrings.NodePeerType });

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

    private static List<StoreEntry> GetLiveEntriesByKeyId(ChordNode node, HashSet<RingId> ids) =>
        [.. node.Store.GetAll().Where(entry => !entry.IsTombstone && ids.Contains(entry.Name.KeyId))];

    private static string FormatNodeId(NodeHost host, NodeRef owner) => $"{host.Options.IdSpace.ToLegacyId(owner.Id)}";
}
