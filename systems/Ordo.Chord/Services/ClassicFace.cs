using Grpc.Core;
using Ordo.Chord.Classic;
using Ordo.Chord.Core;
using Ordo.Chord.Core.Keys;
using Ordo.Chord.Core.Messages;
using Ordo.Chord.Node;

namespace Ordo.Chord.Services;

/// <summary>The node's half of <c>ChordServices</c>; calls wait until the node has its id.</summary>
/// <param name="ready">The host, once it is on its ring.</param>
/// <param name="refresh">
/// Has the table looked at again, in a registry's ring, since the owner of a place has asked for its keys.
/// </param>
internal sealed class ClassicFace(Task<NodeHost> ready, Func<int, CancellationToken, Task> refresh)
    : ChordServices.ChordServicesBase
{
    /// <summary>
    /// How much one answer hands over, as other programs take 4 MiB; the rest is saved at its new owner one by one.
    /// </summary>
    private const int MaxHandedOverBytes = 3 * 1024 * 1024;

    /// <summary>
    /// The fingers as a classic table has them: each node once, where it comes first; alone, itself.
    /// </summary>
    public static List<NodeRef> FingersOf(ChordNode node) =>
        [.. node.Table.Fingers.Select(finger => finger ?? node.Self).Distinct()];

    public override async Task<save_output> save(save_input request, ServerCallContext context)
    {
        var host = await ready.WaitAsync(context.CancellationToken);
        if (await host.TakeFromDepartedAsync(request.Key, request.Text, context.CancellationToken) is { } isNew)
        {
            var self = await host.CallAsync((nodes, _) => nodes[0].Self, context.CancellationToken);
            return new save_output { State = isNew, Message = IdOf(host, self) };
        }

        var (_, outcome) = await OutcomeStatus.DoAsync(
            ready,
            OperationKind.Save,
            request.Key,
            request.Text,
            context.CancellationToken
        );
        return new save_output { State = outcome.Kind == OutcomeKind.Done, Message = IdOf(host, outcome.Owner!) };
    }

    public override async Task<remove_output> remove(remove_input request, ServerCallContext context)
    {
        var (host, outcome) = await OutcomeStatus.DoAsync(
            ready,
            OperationKind.Remove,
            request.Key,
            null,
            context.CancellationToken
        );
        var removed = outcome.Kind == OutcomeKind.Done;
        return new remove_output
        {
            State = removed,
            Message = removed ? IdOf(host, outcome.Owner!) : ClassicTexts.NothingToRemove,
        };
    }

    public override async Task<find_output> find(find_input request, ServerCallContext context)
    {
        var (host, outcome) = await OutcomeStatus.DoAsync(
            ready,
            OperationKind.Find,
            request.Key,
            null,
            context.CancellationToken
        );
        var found = outcome.Kind == OutcomeKind.Done;
        var id = host.Options.Space.ToClassic(outcome.Owner!.Id);
        return new find_output
        {
            State = found,
            Id = id,
            Addr = outcome.Owner.Address,
            Message = found ? ClassicTexts.Found(request.Key, id) : ClassicTexts.NotFound(request.Key, id),
        };
    }

    /// <summary>
    /// Hands a range to a classic node; what is still this node's by the registry's table stays here as well.
    /// </summary>
    public override async Task<deligate_output> deligate_ids(deligate_input request, ServerCallContext context)
    {
        var host = await ready.WaitAsync(context.CancellationToken);
        if (request.Ids.Count == 0)
        {
            return new deligate_output();
        }

        await refresh(request.Ids[0], context.CancellationToken);
        var space = host.Options.Space;
        var places = request.Ids.Select(id => space.FromNumber(id)).ToHashSet();
        return await host.CallAsync(
            (nodes, _) =>
            {
                var output = new deligate_output();
                var room = MaxHandedOverBytes;
                foreach (var entry in Entries(nodes[0], places))
                {
                    room -= entry.Size;
                    if (room < 0)
                    {
                        break;
                    }

                    output.Key.Add(space.ToClassic(entry.Name.Place));
                    output.Text.Add(entry.Text);
                    output.Name.Add(entry.Name.Key ?? "");
                    if (!nodes[0].Range.Owns(entry.Name.Place))
                    {
                        nodes[0].Drop(entry);
                    }
                }

                return output;
            },
            context.CancellationToken
        );
    }

    public override async Task<gft_output> get_finger_table(gft_input request, ServerCallContext context)
    {
        var host = await ready.WaitAsync(context.CancellationToken);
        var space = host.Options.Space;
        return await host.CallAsync(
            (nodes, _) =>
                new gft_output
                {
                    Id = space.ToClassic(nodes[0].Self.Id),
                    FingerTable =
                    {
                        FingersOf(nodes[0])
                            .Select(node => new ClassicEntry(space.ToClassic(node.Id), node.Address).ToString()),
                    },
                },
            context.CancellationToken
        );
    }

    public override Task<connection_type_output> connection_type(
        connection_type_input request,
        ServerCallContext context
    ) => Task.FromResult(new connection_type_output { Type = ClassicTexts.NodeType });

    public override Task<register_output> register(register_input request, ServerCallContext context) =>
        throw OfRegistry("register");

    public override Task<deregister_output> deregister(deregister_input request, ServerCallContext context) =>
        throw OfRegistry("deregister");

    public override Task<pft_output> populate_finger_table(pft_input request, ServerCallContext context) =>
        throw OfRegistry("populate_finger_table");

    public override Task<gci_output> get_chord_info(gci_input request, ServerCallContext context) =>
        throw OfRegistry("get_chord_info");

    private static RpcException OfRegistry(string method) =>
        new(new Status(StatusCode.Unimplemented, $"This is a node: {method} is for the registry."));

    private static List<Entry> Entries(ChordNode node, HashSet<RingId> places) =>
        [.. node.Store.All().Where(entry => !entry.IsRemoved && places.Contains(entry.Name.Place))];

    private static string IdOf(NodeHost host, NodeRef owner) => $"{host.Options.Space.ToClassic(owner.Id)}";
}
