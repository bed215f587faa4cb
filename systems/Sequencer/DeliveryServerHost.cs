using System.Net;
using Ordo.Systems.Sequencer.Core;
using Ordo.Systems.Shared.Hosting;
using Ordo.Systems.Shared.Peers;

namespace Ordo.Systems.Sequencer;

/// <summary>Connects a <see cref="DeliveryServerNode"/> to its port.</summary>
internal static class DeliveryServerHost
{
    /// <summary>Opens a server's journal and port, and runs the server until the caller stops it.</summary>
    /// <remarks>If the server cannot start, the task has already failed when this method returns.</remarks>
    public static async Task RunAsync(
        IPEndPoint address,
        SequencerDataDirectory data,
        Action<string> print,
        CancellationToken stop
    )
    {
        using var journal = data.OpenServer(address.Port, out var node);
        var peerOptions = SequencerWireFormat.CreatePeerOptions(
            address.Port,
            print,
            "The original sequencer is not supported. Use 'ordo systems sequencer up'."
        );
        using var listener = new PeerListener<SequencerMessage>(peerOptions, address, [SequencerHost.NodeNumber])
        {
            OnMessage = PrintBroadcast,
        };
        var loop = new NodeEventLoop<SequencerMessage>(node, journal, listener.Reply, print);
        print($"Listenning on server: {address.Port}"); // The spelling matches the original program's output.
        await TaskGroup.RunUntilAnyEndsAsync([loop.RunAsync, token => listener.RunAsync(loop, token)], stop);

        void PrintBroadcast(IPEndPoint from, SequencerMessage message)
        {
            if (message.Kind == SequencerMessageKind.Broadcast)
            {
                print($"Sequencer is sending request for port {address.Port} from  ('{from.Address}', {from.Port})");
            }
        }
    }
}
