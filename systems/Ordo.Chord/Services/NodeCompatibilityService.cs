using Grpc.Core;
using Ordo.Chord.Core.Messages;
using Ordo.Chord.Facade;
using Ordo.Chord.Legacy;
using Ordo.Chord.Node;

namespace Ordo.Chord.Services;

/// <summary>
/// Implements <c>NodeService</c> from facade.proto, so that clients written for another Chord implementation can use
/// this node.
/// </summary>
/// <remarks>
/// Those clients read the node ID from the response message. For <c>save</c>, the ID must be the second word of the
/// message. For <c>find</c> and <c>remove</c>, the message must contain only the ID.
/// </remarks>
internal sealed class NodeCompatibilityService(Task<NodeHost> hostReady) : NodeService.NodeServiceBase
{
    public override async Task get_finger_table(
        Empty request,
        IServerStreamWriter<NodeInfoItem> responseStream,
        ServerCallContext context
    )
    {
        var host = await hostReady.WaitAsync(context.CancellationToken);
        foreach (
            var node in await host.InvokeOnEventLoopAsync(
                (nodes, _) => LegacyNodeService.GetDistinctFingers(nodes[0]),
                context.CancellationToken
            )
        )
        {
            var item = new NodeInfoItem { Id = host.Options.IdSpace.ToLegacyId(node.Id), Address = node.Address };
            await responseStream.WriteAsync(item, context.CancellationToken);
        }
    }

    public override Task<NodeActionResponse> save(SaveRequest request, ServerCallContext context) =>
        ExecuteAsync(OperationKind.PutIfAbsent, request.Key, request.Text, context);

    public override Task<NodeActionResponse> remove(FindRemoveRequest request, ServerCallContext context) =>
        ExecuteAsync(OperationKind.Remove, request.Key, null, context);

    public override Task<NodeActionResponse> find(FindRemoveRequest request, ServerCallContext context) =>
        ExecuteAsync(OperationKind.Find, request.Key, null, context);

    public override async Task<ConnectResponse> connect(Empty request, ServerCallContext context)
    {
        var host = await hostReady.WaitAsync(context.CancellationToken);
        var id = await host.InvokeOnEventLoopAsync(
            (nodes, _) => host.Options.IdSpace.ToLegacyId(nodes[0].Self.Id),
            context.CancellationToken
        );
        return new ConnectResponse { Type = LegacyProtocolStrings.FormatCompatibilityNodePeerType(id) };
    }

    private async Task<NodeActionResponse> ExecuteAsync(
        OperationKind kind,
        string key,
        string? text,
        ServerCallContext context
    )
    {
        var (host, outcome) = await GrpcKeyOperations.ExecuteAsync(
            hostReady,
            kind,
            key,
            text,
            context.CancellationToken
        );
        var id = host.Options.IdSpace.ToLegacyId(outcome.Owner!.Id);
        var node = LegacyProtocolStrings.FormatCompatibilityNodePeerType(id);
        return new NodeActionResponse
        {
            Status = outcome.Kind == OutcomeKind.Success,
            Message = outcome.Kind switch
            {
                OutcomeKind.AlreadyExists => $"key {key} already exists on {node}",
                OutcomeKind.NotFound => $"key {key} does not exist on {node}",
                _ => kind == OperationKind.PutIfAbsent ? node : $"{id}",
            },
        };
    }
}
