using System.Net;
using Ordo.Systems.Labs.Transfer.Core;

namespace Ordo.Systems.Labs.Transfer;

internal enum Delivery
{
    Normal,
    Lost,
    Duplicated,
}

/// <summary>An unreliable network between one client and a server, for the demo.</summary>
internal sealed class LossyRelay : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly DatagramSocket _socket;
    private readonly Task _forwardTask;

    /// <param name="chooseDelivery">Is called for each message of either side, one call at a time.</param>
    public LossyRelay(int port, IPEndPoint server, Func<Message, Delivery> chooseDelivery)
    {
        _socket = new DatagramSocket(new IPEndPoint(IPAddress.Loopback, port));
        _forwardTask = ForwardAsync(server, chooseDelivery);
    }

    public IPEndPoint Address => _socket.Address;

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _forwardTask.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _socket.Dispose();
        _stop.Dispose();
    }

    private async Task ForwardAsync(IPEndPoint server, Func<Message, Delivery> chooseDelivery)
    {
        IPEndPoint? client = null;
        while (true)
        {
            var datagram = await _socket.ReceiveAsync(_stop.Token);
            if (MessageCodec.Decode(datagram.Buffer) is not { } message)
            {
                continue;
            }

            client ??= datagram.RemoteEndPoint;
            var destination = datagram.RemoteEndPoint.Equals(server) ? client : server;
            var delivery = chooseDelivery(message);
            if (delivery != Delivery.Lost)
            {
                _socket.Send(destination, message);
            }

            if (delivery == Delivery.Duplicated)
            {
                _socket.Send(destination, message);
            }
        }
    }
}
