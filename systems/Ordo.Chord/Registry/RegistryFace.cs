using Grpc.Core;
using Ordo.Chord.Classic;
using Ordo.Chord.Core.Registry;
using Ordo.CommandLine;

namespace Ordo.Chord.Registry;

/// <summary>
/// The registry's half of <c>ChordServices</c>. The methods of a node say whose they are.
/// </summary>
internal sealed class RegistryFace(RegistryKeeper keeper) : ChordServices.ChordServicesBase
{
    public override Task<register_output> register(register_input request, ServerCallContext context)
    {
        if (!HostAndPort.TryCreate(request.Ipaddr, request.Port, out var address, out var problem))
        {
            throw new RpcException(new Status(StatusCode.InvalidArgument, problem));
        }

        return Task.FromResult(
            Changing(() => keeper.Register(address)) is { } node
                ? new register_output { Id = node.Id, M = $"{keeper.Table.Bits}" }
                : new register_output { Id = ClassicTexts.NoId, M = ClassicTexts.Full }
        );
    }

    public override Task<deregister_output> deregister(deregister_input request, ServerCallContext context)
    {
        var removed = Changing(() => keeper.Remove(request.Id));
        var message = removed ? ClassicTexts.Deregistered(request.Id) : ClassicTexts.NotInChord(request.Id);
        return Task.FromResult(new deregister_output { State = removed, Message = message });
    }

    public override Task<pft_output> populate_finger_table(pft_input request, ServerCallContext context)
    {
        var table = keeper.Table;
        var node = table.Find(request.Id)
            ?? throw new RpcException(new Status(StatusCode.NotFound, ClassicTexts.NotInChord(request.Id)));
        var fingers = table.FingersOf(node).Select(Entry);
        return Task.FromResult(
            new pft_output { Predecessor = table.PredecessorOf(node).Id, FingerTable = { fingers } }
        );
    }

    public override Task<gci_output> get_chord_info(gci_input request, ServerCallContext context) =>
        Task.FromResult(new gci_output { Info = { keeper.Table.Nodes.Select(Entry) } });

    public override Task<connection_type_output> connection_type(
        connection_type_input request,
        ServerCallContext context
    ) => Task.FromResult(new connection_type_output { Type = ClassicTexts.RegistryType });

    public override Task<save_output> save(save_input request, ServerCallContext context) => throw OfNode("save");

    public override Task<remove_output> remove(remove_input request, ServerCallContext context) =>
        throw OfNode("remove");

    public override Task<find_output> find(find_input request, ServerCallContext context) => throw OfNode("find");

    public override Task<deligate_output> deligate_ids(deligate_input request, ServerCallContext context) =>
        throw OfNode("deligate_ids");

    public override Task<gft_output> get_finger_table(gft_input request, ServerCallContext context) =>
        throw OfNode("get_finger_table");

    private static RpcException OfNode(string method) =>
        new(new Status(StatusCode.Unimplemented, $"This is the registry: {method} is for a node."));

    private static T Changing<T>(Func<T> change)
    {
        try
        {
            return change();
        }
        catch (IOException failure)
        {
            throw new RpcException(
                new Status(StatusCode.Unavailable, $"The registry cannot write its table: {failure.Message}", failure)
            );
        }
    }

    private static string Entry(RegisteredNode node) => new ClassicEntry(node.Id, node.Address).ToString();
}
