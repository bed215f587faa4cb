using Grpc.Core;
using Ordo.Chord.Facade;
using Ordo.Chord.Legacy;

namespace Ordo.Chord.Registry;

/// <summary>
/// Implements <c>RegistryClientService</c> from facade.proto, so that clients written for another Chord implementation
/// can query this registry.
/// </summary>
internal sealed class RegistryCompatibilityService(RegistryTableManager tableManager)
    : RegistryClientService.RegistryClientServiceBase
{
    public override async Task get_chord_info(
        Empty request,
        IServerStreamWriter<NodeInfoItem> responseStream,
        ServerCallContext context
    )
    {
        responseStream.WriteOptions = new WriteOptions(WriteFlags.BufferHint);
        foreach (var node in tableManager.Table.Nodes)
        {
            await responseStream.WriteAsync(
                new NodeInfoItem { Id = node.Id, Address = node.Address },
                context.CancellationToken
            );
        }
    }

    public override Task<ConnectResponse> connect(Empty request, ServerCallContext context) =>
        Task.FromResult(new ConnectResponse { Type = LegacyProtocolStrings.CompatibilityRegistryPeerType });
}
