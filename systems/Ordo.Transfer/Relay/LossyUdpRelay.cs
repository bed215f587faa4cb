using System.Buffers;
using System.Net;
using Ordo.Primitives;
using Ordo.Transfer.Core;
using Ordo.Transfer.Udp;

namespace Ordo.Transfer.Relay;

/// <summary>A single-threaded UDP proxy that drops, delays, duplicates and reorders datagrams.</summary>
/// <remarks>
/// The relay opens one server-facing socket per client. If the server responds from another port, as TFTP servers do,
/// later datagrams go to that port.
/// </remarks>
internal sealed class LossyUdpRelay : IDisposable
{
    /// <summary>
    /// The maximum number of clients. At this limit, a new client evicts the client that has been idle the longest.
    /// </summary>
    private const int MaxClients = 64;

    /// <summary>
    /// How many datagrams may wait to be forwarded. The relay drops further datagrams, as a router does.
    /// </summary>
    private const int MaxDelayedDatagrams = 200_000;

    private static readonly TimeSpan BusyPollDuration = TimeSpan.FromSeconds(2);

    private readonly RelayOptions _options;
    private readonly UdpSocket _clientFacingSocket;
    private readonly Dictionary<PeerEndPoint, Client> _clients = [];
    private readonly PriorityQueue<DelayedDatagram, (long DueAt, long Sequence)> _delayedDatagrams = new();
    private readonly SimulatedLink _clientToServerLink;
    private readonly SimulatedLink _serverToClientLink;
    private readonly IPEndPoint _wildcardBindEndPoint;
    private Instant _lastActivityAt = Instant.DistantPast;
    private long _nextDelayQueueSequence;
    private volatile bool _isStopRequested;

    public LossyUdpRelay(RelayOptions options)
    {
        _options = options;
        _clientFacingSocket = UdpSocket.Open(options.ListenEndPoint);
        (_clientToServerLink, _serverToClientLink) = (
            new SimulatedLink(options, new SeededRandom(1)),
            new SimulatedLink(options, new SeededRandom(2))
        );
        _wildcardBindEndPoint = new IPEndPoint(
            options.ServerEndPoint.Address.AddressFamily == System.Net.Sockets.AddressFamily.InterNetwork
                ? IPAddress.Any
                : IPAddress.IPv6Any,
            0
        );
    }

    public IPEndPoint LocalEndPoint => _clientFacingSocket.LocalEndPoint;

    public long ForwardedCount { get; private set; }

    public long DroppedCount { get; private set; }

    /// <summary>Runs on the calling thread until <see cref="Stop"/> is called.</summary>
    public void Run()
    {
        while (!_isStopRequested)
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
        _isStopRequested = true;
        _clientFacingSocket.InterruptWait();
    }

    public void Dispose()
    {
        _clientFacingSocket.Dispose();
        foreach (var client in _clients.Values)
        {
            client.ServerFacingSocket.Dispose();
        }
    }

    /// <summary>
    /// Waits for a datagram from a client. Datagrams from the server do not end the wait, so a short timeout lets the
    /// loop check for them.
    /// </summary>
    private void WaitForDatagrams()
    {
        // Poll frequently during a transfer, so that the relay adds little delay to the server's responses.
        const long BusyPollMicroseconds = 50;
        const long IdlePollMicroseconds = 5_000;
        var poll =
            MonotonicClock.Now - _lastActivityAt < BusyPollDuration ? BusyPollMicroseconds : IdlePollMicroseconds;
        var next = _delayedDatagrams.TryPeek(out _, out var first)
            ? Math.Max(0, first.DueAt - MonotonicClock.Now.Microseconds)
            : long.MaxValue;
        _clientFacingSocket.WaitForDatagrams(_clients.Count == 0 ? -1 : Math.Min(next, poll));
    }

    private int ReceiveFromClients(Instant now)
    {
        var count = _clientFacingSocket.ReceiveBatch();
        for (var i = 0; i < count; i++)
        {
            var datagram = _clientFacingSocket.GetReceivedDatagram(i, out var from);
            var client = GetOrAddClient(from, now);
            ForwardOverSimulatedLink(
                _clientToServerLink,
                datagram,
                client.ServerFacingSocket,
                client.ServerEndPoint,
                now
            );
        }

        return count;
    }

    private int ReceiveFromServer(Client client, Instant now)
    {
        var count = client.ServerFacingSocket.ReceiveBatch();
        for (var i = 0; i < count; i++)
        {
            var datagram = client.ServerFacingSocket.GetReceivedDatagram(i, out var from);
            client.ServerEndPoint = from;
            ForwardOverSimulatedLink(_serverToClientLink, datagram, _clientFacingSocket, client.ClientEndPoint, now);
        }

        return count;
    }

    private Client GetOrAddClient(PeerEndPoint from, Instant now)
    {
        if (!_clients.TryGetValue(from, out var client))
        {
            if (_clients.Count == MaxClients)
            {
                EvictLongestIdleClient();
            }

            client = new Client(from, UdpSocket.Open(_wildcardBindEndPoint), _options.ServerEndPoint.ToPeerEndPoint());
            _clients.Add(from, client);
        }

        client.LastReceivedAt = now;
        return client;
    }

    private void EvictLongestIdleClient()
    {
        Client? oldest = null;
        foreach (var client in _clients.Values)
        {
            oldest = oldest is null || client.LastReceivedAt < oldest.LastReceivedAt ? client : oldest;
        }

        SendDueDatagrams(Instant.DistantFuture);
        _clients.Remove(oldest!.ClientEndPoint);
        oldest.ServerFacingSocket.Dispose();
    }

    private void ForwardOverSimulatedLink(
        SimulatedLink link,
        ReadOnlySpan<byte> datagram,
        UdpSocket port,
        PeerEndPoint to,
        Instant now
    )
    {
        Span<Instant> departures = stackalloc Instant[2];
        var copies = link.ComputeDeliveryTimes(datagram.Length, now, departures);
        DroppedCount += copies == 0 ? 1 : 0;
        for (var i = 0; i < copies; i++)
        {
            if (departures[i] <= now)
            {
                datagram.CopyTo(port.ReserveOutgoingDatagram(datagram.Length, to));
                ForwardedCount++;
            }
            else if (_delayedDatagrams.Count < MaxDelayedDatagrams)
            {
                var bytes = ArrayPool<byte>.Shared.Rent(datagram.Length);
                datagram.CopyTo(bytes);
                _delayedDatagrams.Enqueue(
                    new DelayedDatagram(port, to, bytes, datagram.Length),
                    (departures[i].Microseconds, _nextDelayQueueSequence++)
                );
            }
        }
    }

    private void SendDueDatagrams(Instant now)
    {
        while (_delayedDatagrams.TryPeek(out var delayed, out var priority) && priority.DueAt <= now.Microseconds)
        {
            _delayedDatagrams.Dequeue();
            delayed
                .Bytes.AsSpan(0, delayed.Size)
                .CopyTo(delayed.OutgoingSocket.ReserveOutgoingDatagram(delayed.Size, delayed.Destination));
            ArrayPool<byte>.Shared.Return(delayed.Bytes);
            ForwardedCount++;
        }

        _clientFacingSocket.Flush();
        foreach (var client in _clients.Values)
        {
            client.ServerFacingSocket.Flush();
        }
    }

    private readonly record struct DelayedDatagram(
        UdpSocket OutgoingSocket,
        PeerEndPoint Destination,
        byte[] Bytes,
        int Size
    );

    private sealed class Client(PeerEndPoint peer, UdpSocket port, PeerEndPoint server)
    {
        public PeerEndPoint ClientEndPoint { get; } = peer;

        public UdpSocket ServerFacingSocket { get; } = port;

        public PeerEndPoint ServerEndPoint { get; set; } = server;

        public Instant LastReceivedAt { get; set; }
    }
}
