using System.Buffers;
using System.Net;
using Ordo.Primitives;
using Ordo.Transfer.Core;
using Ordo.Transfer.Udp;

namespace Ordo.Transfer.Relay;

/// <summary>
/// Stands between clients and a server over UDP, and does to their datagrams what a bad network does.
/// </summary>
/// <remarks>
/// Each client has a port of its own towards the server; a server that answers from another port, as those of TFTP do,
/// is followed there. One thread runs it.
/// </remarks>
internal sealed class UdpRelay : IDisposable
{
    /// <summary>Clients at once; the one that was silent longest makes room.</summary>
    private const int MaxClients = 64;

    /// <summary>Datagrams that are held at once; more are lost, as in a router.</summary>
    private const int MaxDelayedDatagrams = 200_000;

    private static readonly TimeSpan BusyPollDuration = TimeSpan.FromSeconds(2);

    private readonly RelayOptions _options;
    private readonly UdpPort _listenUdpPort;
    private readonly Dictionary<Peer, Client> _clients = [];
    private readonly PriorityQueue<DelayedDatagram, (long DueAt, long Sequence)> _delayedDatagrams = new();
    private readonly SimulatedLink _uplink;
    private readonly SimulatedLink _downlink;
    private readonly IPEndPoint _anyEndPoint;
    private Instant _lastActivityAt = Instant.DistantPast;
    private long _nextSequence;
    private volatile bool _isStopped;

    public UdpRelay(RelayOptions options)
    {
        _options = options;
        _listenUdpPort = UdpPort.Open(options.ListenEndPoint);
        (_uplink, _downlink) = (
            new SimulatedLink(options, new SeededRandom(1)),
            new SimulatedLink(options, new SeededRandom(2))
        );
        _anyEndPoint = new IPEndPoint(
            options.ServerEndPoint.Address.AddressFamily == System.Net.Sockets.AddressFamily.InterNetwork
                ? IPAddress.Any
                : IPAddress.IPv6Any,
            0
        );
    }

    public IPEndPoint LocalEndPoint => _listenUdpPort.LocalEndPoint;

    public long ForwardedCount { get; private set; }

    public long DroppedCount { get; private set; }

    /// <summary>Relays until <see cref="Stop"/>. It takes the calling thread.</summary>
    public void Run()
    {
        while (!_isStopped)
        {
            var now = MonotonicClock.Now;
            var count = ReceiveFromClients(now);
            foreach (var client in _clients.Values)
            {
                count += ReceiveFromServer(client, now);
            }

            SendDueDatagrams(MonotonicClock.Now);
            if (count == 0)
            {
                WaitForDatagrams();
            }
            else
            {
                _lastActivityAt = now;
            }
        }
    }

    /// <summary>Ends <see cref="Run"/>. Any thread may call it.</summary>
    public void Stop()
    {
        _isStopped = true;
        _listenUdpPort.InterruptWait();
    }

    public void Dispose()
    {
        _listenUdpPort.Dispose();
        foreach (var client in _clients.Values)
        {
            client.UdpPort.Dispose();
        }
    }

    /// <summary>Waits at the front; the ports of the clients are looked at often enough while there are any.</summary>
    private void WaitForDatagrams()
    {
        // As long as datagrams come, those of the server wait no longer than a wake-up takes.
        const long BusyPollMicroseconds = 50;
        const long IdlePollMicroseconds = 5_000;
        var poll =
            MonotonicClock.Now - _lastActivityAt < BusyPollDuration ? BusyPollMicroseconds : IdlePollMicroseconds;
        var next = _delayedDatagrams.TryPeek(out _, out var first)
            ? Math.Max(0, first.DueAt - MonotonicClock.Now.Microseconds)
            : long.MaxValue;
        _listenUdpPort.WaitForDatagrams(_clients.Count == 0 ? -1 : Math.Min(next, poll));
    }

    private int ReceiveFromClients(Instant now)
    {
        var count = _listenUdpPort.Receive();
        for (var i = 0; i < count; i++)
        {
            var datagram = _listenUdpPort.GetReceivedDatagram(i, out var from);
            var client = GetOrAddClient(from, now);
            Forward(_uplink, datagram, client.UdpPort, client.Server, now);
        }

        return count;
    }

    private int ReceiveFromServer(Client client, Instant now)
    {
        var count = client.UdpPort.Receive();
        for (var i = 0; i < count; i++)
        {
            var datagram = client.UdpPort.GetReceivedDatagram(i, out var from);
            client.Server = from;
            Forward(_downlink, datagram, _listenUdpPort, client.Peer, now);
        }

        return count;
    }

    private Client GetOrAddClient(Peer from, Instant now)
    {
        if (!_clients.TryGetValue(from, out var client))
        {
            if (_clients.Count == MaxClients)
            {
                EvictOldestClient();
            }

            client = new Client(from, UdpPort.Open(_anyEndPoint), _options.ServerEndPoint.ToPeer());
            _clients.Add(from, client);
        }

        client.LastReceivedAt = now;
        return client;
    }

    private void EvictOldestClient()
    {
        Client? oldest = null;
        foreach (var client in _clients.Values)
        {
            oldest = oldest is null || client.LastReceivedAt < oldest.LastReceivedAt ? client : oldest;
        }

        SendDueDatagrams(Instant.DistantFuture);
        _clients.Remove(oldest!.Peer);
        oldest.UdpPort.Dispose();
    }

    private void Forward(SimulatedLink link, ReadOnlySpan<byte> datagram, UdpPort port, Peer to, Instant now)
    {
        Span<Instant> departures = stackalloc Instant[2];
        var copies = link.ComputeDeliveryTimes(datagram.Length, now, departures);
        DroppedCount += copies == 0 ? 1 : 0;
        for (var i = 0; i < copies; i++)
        {
            if (departures[i] <= now)
            {
                datagram.CopyTo(port.GetSendBuffer(datagram.Length, to));
                ForwardedCount++;
            }
            else if (_delayedDatagrams.Count < MaxDelayedDatagrams)
            {
                var bytes = ArrayPool<byte>.Shared.Rent(datagram.Length);
                datagram.CopyTo(bytes);
                _delayedDatagrams.Enqueue(
                    new DelayedDatagram(port, to, bytes, datagram.Length),
                    (departures[i].Microseconds, _nextSequence++)
                );
            }
        }
    }

    private void SendDueDatagrams(Instant now)
    {
        while (_delayedDatagrams.TryPeek(out var delayed, out var priority) && priority.DueAt <= now.Microseconds)
        {
            _delayedDatagrams.Dequeue();
            delayed.Bytes.AsSpan(0, delayed.Size).CopyTo(delayed.UdpPort.GetSendBuffer(delayed.Size, delayed.To));
            ArrayPool<byte>.Shared.Return(delayed.Bytes);
            ForwardedCount++;
        }

        _listenUdpPort.Flush();
        foreach (var client in _clients.Values)
        {
            client.UdpPort.Flush();
        }
    }

    private readonly record struct DelayedDatagram(UdpPort UdpPort, Peer To, byte[] Bytes, int Size);

    private sealed class Client(Peer peer, UdpPort port, Peer server)
    {
        public Peer Peer { get; } = peer;

        public UdpPort UdpPort { get; } = port;

        public Peer Server { get; set; } = server;

        public Instant LastReceivedAt { get; set; }
    }
}
