using Grpc.Core;
using Ordo.Chord.Classic;
using Ordo.Chord.Core.Messages;
using Ordo.Chord.Facade;
using Ordo.Chord.Node;

namespace Ordo.Chord.Services;

/// <summary><c>NodeService</c>: a node for clients of another implementation.</summary>
/// <remarks>
/// Its clients print the second word of what <c>save</c> answers, and all of what the others do, as the id of the node.
/// </remarks>
internal sealed class NodeFacade(Task<NodeHost> ready) : NodeService.NodeServiceBase
{
    public override async Task get_finger_table(
        Empty request,
        IServerStreamWriter<NodeInfoItem> responseStream,
        ServerCallContext context
    )
    {
        var host = await ready.WaitAsync(context.CancellationToken);
        foreach (
            var node in await host.CallAsync((nodes, _) => ClassicFace.FingersOf(nodes[0]), context.CancellationToken)
        )
        {
            var item = new NodeInfoItem { Id = host.Options.Space.ToClassic(node.Id), Address = node.Address };
            await responseStream.WriteAsync(item, context.CancellationToken);
        }
    }

    public override Task<NodeActionResponse> save(SaveRequest request, ServerCallContext context) =>
        DoAsync(OperationKind.Save, request.Key, request.Text, context);

    public override Task<NodeActionResponse> remove(FindRemoveRequest request, ServerCallContext context) =>
        DoAsync(OperationKind.Remove, request.Key, null, context);

    public override Task<NodeActionResponse> find(FindRemoveRequest request, ServerCallContext context) =>
        DoAsync(OperationKind.Find, request.Key, null, context);

    public override async Task<ConnectResponse> connect(Empty request, ServerCallContext context)
    {
        var host = await ready.WaitAsync(context.CancellationToken);
        var id = await host.CallAsync(
            (nodes, _) => host.Options.Space.ToClassic(nodes[0].Self.Id),
            context.CancellationToken
        );
        return new ConnectResponse { Type = ClassicTexts.FacadeNodeType(id) };
    }

    private async Task<NodeActionResponse> DoAsync(
        OperationKind kind,
        string key,
        string? text,
        ServerCallContext context
    )
    {
        var (host, outcome) = await OutcomeStatus.DoAsync(ready, kind, key, text, context.CancellationToken);
        var id = host.Options.Space.ToClassic(outcome.Owner!.Id);
        var node = ClassicTexts.FacadeNodeType(id);
        return new NodeActionResponse
        {
            Status = outcome.Kind == OutcomeKind.Done,
            Message = outcome.Kind switch
            {
                OutcomeKind.Exists => $"key {key} already exists on {node}",
                OutcomeKind.Absent => $"key {key} does not exist on {node}",
                _ => kind == OperationKind.Save ? node : $"{id}",
            },
        };
    }
}
