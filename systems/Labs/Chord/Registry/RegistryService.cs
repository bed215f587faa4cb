using Grpc.Core;
using Ordo.CommandLine;
using Ordo.Systems.Labs.Chord.Core.Registry;
using Ordo.Systems.Labs.Chord.Protocol;

namespace Ordo.Systems.Labs.Chord.Registry;

/// <summary>Implements the registry methods of <c>ChordServices</c>. Node methods return UNIMPLEMENTED.</summary>
internal sealed class RegistryService(RegistryTableManager tableManager) : ChordServices.ChordServicesBase
{
    public override Task<register_output> register(register_input request, ServerCallContext context)
    {
        if (!request.IsOrdo)
        {
            throw ForeignNodeError.Create();
        }

        if (!HostAndPort.TryCreate(request.Ipaddr, request.Port, out var address, out var error))
        {
            throw new RpcException(new Status(StatusCode.InvalidArgument, error));
        }

        return Task.FromResult(
            RunTableChangeMappingIoErrors(() => tableManager.RegisterNode(address)) is { } node
                ? new register_output { Id = node.Id, M = $"{tableManager.Table.IdBits}" }
                : new register_output { Id = ProtocolStrings.NoNodeId, M = ProtocolStrings.RingFullMessage }
        );
    }

    public override Task<deregister_output> deregister(deregister_input request, ServerCallContext context)
    {
        var removed = RunTableChangeMappingIoErrors(() => tableManager.RemoveNode(request.Id));
        var message = removed
            ? ProtocolStrings.FormatDeregistered(request.Id)
            : ProtocolStrings.FormatNodeNotFound(request.Id);
        return Task.FromResult(new deregister_output { State = removed, Message = message });
    }

    public override Task<pft_output> populate_finger_table(pft_input request, ServerCallContext context)
    {
        var table = tableManager.Table;
        var node = table.Find(request.Id)
            ?? throw new RpcException(new Status(StatusCode.NotFound, ProtocolStrings.FormatNodeNotFound(request.Id)));
        var fingers = table.GetFingers(node).Select(FormatNodeEntry);
        return Task.FromResult(
            new pft_output { Predecessor = table.GetPredecessor(node).Id, FingerTable = { fingers } }
        );
    }

    public override Task<gci_output> get_chord_info(gci_input request, ServerCallContext context) =>
        Task.FromResult(new gci_output { Info = { tableManager.Table.Nodes.Select(FormatNodeEntry) } });

    public override Task<connection_type_output> connection_type(
        connection_type_input request,
        ServerCallContext context
    ) => Task.FromResult(new connection_type_output { Type = ProtocolStrings.RegistryPeerType, IsOrdo = true });

    public override Task<save_output> save(save_input request, ServerCallContext context) =>
        throw CreateNodeOnlyMethodError("save");

    public override Task<remove_output> remove(remove_input request, ServerCallContext context) =>
        throw CreateNodeOnlyMethodError("remove");

    public override Task<find_output> find(find_input request, ServerCallContext context) =>
        throw CreateNodeOnlyMethodError("find");

    public override Task<deligate_output> deligate_ids(deligate_input request, ServerCallContext context) =>
        throw CreateNodeOnlyMethodError("deligate_ids");

    public override Task<gft_output> get_finger_table(gft_input request, ServerCallContext context) =>
        throw CreateNodeOnlyMethodError("get_finger_table");

    private static RpcException CreateNodeOnlyMethodError(string method) =>
        new(new Status(StatusCode.Unimplemented, $"This server is a registry. Call {method} on a node."));

    private static T RunTableChangeMappingIoErrors<T>(Func<T> change)
    {
        try
        {
            return change();
        }
        catch (IOException failure)
        {
            throw new RpcException(
                new Status(
                    StatusCode.Unavailable,
                    $"The registry cannot save its list of nodes to disk: {failure.Message}",
                    failure
                )
            );
        }
    }

    private static string FormatNodeEntry(RegisteredNode node) => new NodeEntry(node.Id, node.Address).ToString();
}
