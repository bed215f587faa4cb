using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;

namespace Ordo.Benchmarks.Scaling;

/// <summary>Forwards TCP connections from 127.0.0.1 to the same ports of another address, with a delay.</summary>
internal sealed class DelayingRelay : IDisposable
{
    private const int BufferBytes = 64 * 1024;

    private readonly IPAddress _target;
    private readonly List<TcpListener> _listeners;

    public DelayingRelay(IPAddress target, IEnumerable<int> ports)
    {
        _target = target;
        _listeners = [.. ports.Select(port => new TcpListener(IPAddress.Loopback, port))];
        foreach (var listener in _listeners)
        {
            listener.Start();
            _ = AcceptUntilDisposedAsync(listener);
        }
    }

    /// <summary>The time that the relay adds to a round trip. Each direction gets half of it.</summary>
    public TimeSpan RoundTripDelay { get; set; }

    public void Dispose() => _listeners.ForEach(listener => listener.Dispose());

    private async Task AcceptUntilDisposedAsync(TcpListener listener)
    {
        while (true)
        {
            _ = RelayAsync(await listener.AcceptSocketAsync(), ((IPEndPoint)listener.LocalEndpoint).Port);
        }
    }

    /// <summary>Relays one connection. Any failure closes both sides, as a network failure would.</summary>
    private async Task RelayAsync(Socket accepted, int port)
    {
        using var client = accepted;
        using var server = new Socket(SocketType.Stream, ProtocolType.Tcp);
        client.NoDelay = true;
        server.NoDelay = true;
        await server.ConnectAsync(_target, port);
        await Task.WhenAny(ForwardAsync(client, server), ForwardAsync(server, client));
    }

    private async Task ForwardAsync(Socket from, Socket to)
    {
        using var inTransit = new BlockingCollection<(long DueAt, byte[] Bytes)>();
        var delivery = Task.Factory.StartNew(
            Deliver,
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );
        try
        {
            var buffer = new byte[BufferBytes];
            while (await from.ReceiveAsync(buffer.AsMemory()) is > 0 and var count)
            {
                var delay = (long)(RoundTripDelay.TotalSeconds / 2 * Stopwatch.Frequency);
                inTransit.Add((Stopwatch.GetTimestamp() + delay, buffer[..count]));
            }
        }
        finally
        {
            inTransit.CompleteAdding();
            await delivery;
        }

        void Deliver()
        {
            foreach (var (dueAt, bytes) in inTransit.GetConsumingEnumerable())
            {
                PreciseSleep.Until(dueAt);
                to.Send(bytes);
            }
        }
    }
}
