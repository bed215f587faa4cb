using System.Buffers;
using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Ordo.Workers.Core.Framing;

namespace Ordo.Workers.Tcp;

/// <summary>A TCP server that tests numbers for primality.</summary>
/// <remarks>
/// One thread accepts and queues; worker threads take a connection each and serve it until it ends. Every other face of
/// Ordo stands on Kestrel, where no connection has a thread; here the threads and the queue that they block on are what
/// the specification asks for, so these are plain sockets.
/// </remarks>
internal sealed class PrimeServer : IDisposable
{
    /// <summary>
    /// Connections that wait for a worker, each with a descriptor and buffers; others wait in the kernel's queue.
    /// </summary>
    private const int MaxQueuedConnections = 1024;

    /// <summary>
    /// Connections that the kernel holds until they are accepted: a burst of clients, not a lasting state.
    /// </summary>
    private const int ListenBacklog = 512;

    /// <summary>
    /// How long to leave the port alone when the next connection cannot be had, as when no descriptor is free.
    /// </summary>
    private static readonly TimeSpan AcceptRetryDelay = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// A client that takes less than one send of answers, some 16 KB, in this time is given up: it holds up memory.
    /// </summary>
    private const int SendTimeoutMs = 30_000;

    /// <summary>
    /// After such a silence the system asks whether the other machine is there: one that vanished frees its worker.
    /// </summary>
    private const int KeepAliveIdleSeconds = 60;

    private readonly PrimeServerOptions _options;
    private readonly Action<string> _print;
    private readonly Lock _consoleLock = new();
    private readonly Socket _listener;

    private PrimeServer(PrimeServerOptions options, Action<string> print, Socket listener)
    {
        _options = options;
        _print = print;
        _listener = listener;
    }

    public IPEndPoint LocalEndPoint => (IPEndPoint)_listener.LocalEndPoint!;

    /// <summary>Begins to listen; nobody is answered before <see cref="Run"/>.</summary>
    /// <param name="print">Takes the lines of its console; must not block.</param>
    /// <exception cref="SocketException">The address is taken, or none of this machine.</exception>
    public static PrimeServer CreateAndListen(PrimeServerOptions options, Action<string> print)
    {
        var listener = new Socket(options.ListenEndPoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            listener.Bind(options.ListenEndPoint);
            listener.Listen(ListenBacklog);
            return new PrimeServer(options, print, listener);
        }
        catch
        {
            listener.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Accepts on the calling thread until told to stop; when it returns, all connections and workers have ended.
    /// </summary>
    public void Run(CancellationToken stop)
    {
        WarmUp();
        using var connectionQueue = new BlockingCollection<Socket>(MaxQueuedConnections);
        var workers = StartWorkers(connectionQueue, stop);
        using (stop.Register(_listener.Dispose))
        {
            AcceptUntilStopped(connectionQueue, stop);
        }

        lock (_consoleLock)
        {
            _print("");
            _print("Shutting down");
        }

        foreach (var worker in workers)
        {
            worker.Join();
        }

        while (connectionQueue.TryTake(out var unserved))
        {
            unserved.Dispose();
        }

        _print("Done");
    }

    public void Dispose() => _listener.Dispose();

    /// <summary>
    /// Answers once for nobody, so that the runtime has its files open before clients take the last descriptor.
    /// </summary>
    private void WarmUp()
    {
        using var socket = new Socket(_options.ListenEndPoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        ConfigureClientSocket(socket);
        foreach (var request in (PrimeRequest[])[new PrimeRequest(long.MaxValue), PrimeRequest.Invalid])
        {
            PrimeResponseWriter.TestPrimalityAndWrite(request, _options.ResponseFormat, new ArrayBufferWriter<byte>());
        }
    }

    private List<Thread> StartWorkers(BlockingCollection<Socket> connectionQueue, CancellationToken stop)
    {
        var workers = Enumerable
            .Range(1, _options.WorkerCount)
            .Select(number => new Thread(() => RunWorker(connectionQueue, stop))
            {
                Name = $"prime worker {number}",
                IsBackground = true,
            })
            .ToList();
        workers.ForEach(worker => worker.Start());
        return workers;
    }

    private void AcceptUntilStopped(BlockingCollection<Socket> connectionQueue, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            if (Accept(stop) is { } client)
            {
                EnqueueConnection(client, connectionQueue, stop);
            }
        }
    }

    /// <summary>Waits for the next client.</summary>
    /// <returns>Null when there was none after all.</returns>
    private Socket? Accept(CancellationToken stop)
    {
        try
        {
            return _listener.Accept();
        }
        catch (Exception failure)
            when (stop.IsCancellationRequested && failure is SocketException or ObjectDisposedException)
        {
            // The stop closed the port.
        }
        catch (SocketException failure)
            when (failure.SocketErrorCode is SocketError.ConnectionAborted or SocketError.ConnectionReset)
        {
            // The client was gone before it was accepted.
        }
        catch (SocketException)
        {
            // Mostly there is no descriptor left; whatever it is, it is no reason to leave those who are being served.
            stop.WaitHandle.WaitOne(AcceptRetryDelay);
        }

        return null;
    }

    private static void EnqueueConnection(
        Socket client,
        BlockingCollection<Socket> connectionQueue,
        CancellationToken stop
    )
    {
        try
        {
            connectionQueue.Add(client, stop);
        }
        catch (OperationCanceledException)
        {
            client.Dispose();
        }
    }

    private void RunWorker(BlockingCollection<Socket> connectionQueue, CancellationToken stop)
    {
        try
        {
            while (true)
            {
                using var client = connectionQueue.Take(stop);
                ServeClient(client, stop);
            }
        }
        catch (OperationCanceledException)
        {
            // The server stops.
        }
    }

    /// <summary>Serves one client. What goes wrong with it ends its connection, not the worker.</summary>
    private void ServeClient(Socket client, CancellationToken stop)
    {
        var name = PythonAddressFormatter.Format((IPEndPoint)client.RemoteEndPoint!);
        PrintUnlessStopped($"{name} connected", stop);
        using (stop.Register(() => ShutdownSocket(client)))
        {
            try
            {
                ConfigureClientSocket(client);
                new PrimeConnectionHandler(
                    client,
                    _options.UseBinaryFraming ? new BinaryFraming() : new TextFraming(),
                    _options.ResponseFormat
                ).Run(stop);
            }
            catch (SocketException)
            {
                // It was reset, by the client or by the stop; or the client reads nothing.
            }
        }

        PrintUnlessStopped($"{name} disconnected", stop);
    }

    /// <summary>Prints who comes and goes, but nothing behind the lines that say that the server stops.</summary>
    private void PrintUnlessStopped(string line, CancellationToken stop)
    {
        lock (_consoleLock)
        {
            if (!stop.IsCancellationRequested)
            {
                _print(line);
            }
        }
    }

    private static void ConfigureClientSocket(Socket client)
    {
        client.NoDelay = true;
        client.SendTimeout = SendTimeoutMs;
        client.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, optionValue: true);
        client.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, KeepAliveIdleSeconds);
    }

    /// <summary>Wakes the worker that waits for this client. The worker owns the socket and closes it.</summary>
    private static void ShutdownSocket(Socket client)
    {
        try
        {
            client.Shutdown(SocketShutdown.Both);
        }
        catch (SocketException)
        {
            // The client hung up first.
        }
    }
}
