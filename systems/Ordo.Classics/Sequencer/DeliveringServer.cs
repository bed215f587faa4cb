using System.Net;
using System.Text;
using Microsoft.AspNetCore.Connections;
using Ordo.Client;
using Ordo.Hosting;

namespace Ordo.Classics.Sequencer;

/// <summary>
/// A server (specs/s01 §5): it delivers the ids in their order, and tells each to the sequencer, in a line.
/// </summary>
/// <remarks>
/// It keeps nothing: the topic has the order, and a server that comes back joins where the others are.
/// </remarks>
internal sealed class DeliveringServer(ITopic ids, int port, Action<string> print)
{
    /// <summary>Runs a server on each of some ports, until it is disposed.</summary>
    /// <exception cref="PortException">A port is taken, or is none of this machine.</exception>
    public static async Task<ServerPorts> ListenAsync(
        ITopic ids,
        IEnumerable<IPEndPoint> addresses,
        Action<string> print,
        CancellationToken stop
    )
    {
        var ports = new ServerPorts();
        var listening = addresses.ToList();
        listening.ForEach(address =>
            ports.Listen(address, new DeliveringServer(ids, address.Port, print).DeliverAsync)
        );
        await ports.StartAsync(stop);
        listening.ForEach(address => print($"Listenning on server: {address.Port}"));
        return ports;
    }

    /// <summary>
    /// Serves a connection of the sequencer. Its first line is the last id before those that it delivers.
    /// </summary>
    private async Task DeliverAsync(ConnectionContext sequencer)
    {
        var from = (IPEndPoint)sequencer.RemoteEndPoint!;
        try
        {
            var topic = await ids.GetAsync(cancellationToken: sequencer.ConnectionClosed);
            var last = topic?.Last ?? 0;
            Tell(last);
            await using var delivered = ids.ReadAsync(
                    new TopicPlace(last + 1, topic?.Id ?? 0),
                    sequencer.ConnectionClosed
                )
                .GetAsyncEnumerator(sequencer.ConnectionClosed);
            while (true)
            {
                var next = delivered.MoveNextAsync();
                if (!next.IsCompleted)
                {
                    await sequencer.Transport.Output.FlushAsync(); // Ids that come together go together.
                }

                if (!await next)
                {
                    return;
                }

                print($"Sequencer is sending request for port {port} from  ('{from.Address}', {from.Port})");
                Tell(delivered.Current.Offset);
            }
        }
        catch (OperationCanceledException)
        {
            // The sequencer has left.
        }
        catch (OrdoException failure)
        {
            print($"Server {port} delivers nothing: {failure.Message}"); // The sequencer connects again.
        }

        void Tell(long id) => Encoding.ASCII.GetBytes($"{id}\n", sequencer.Transport.Output);
    }
}
