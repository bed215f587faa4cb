using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace Ordo.Systems.Labs.Primes;

/// <summary>A TCP server that tests numbers for primality.</summary>
/// <remarks>
/// One thread accepts connections and queues them. Each worker thread serves one connection at a time. The lab is
/// about this threading model, so the server uses blocking sockets instead of Kestrel.
/// </remarks>
internal sealed class PrimeServer : IDisposable
{
    /// <summary>
    /// How many accepted connections may wait for a worker thread. Further connections stay in the listen backlog,
    /// where they use no file descriptors. The runtime can abort a process that runs out of descriptors.
    /// </summary>
    private const int MaxQueuedConnections = 32;

    private const int ListenBacklog = 1024;

    /// <summary>The delay after a failed accept, for example when the process has no free file descriptors.</summary>
    private static readonly TimeSpan AcceptRetryDelay = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// The timeout for sending one batch of responses, which holds up to about 16 KB. A client that reads too slowly is
    /// disconnected.
    /// </summary>
    private const int SendTimeoutMs = 30_000;

    /// <summary>
    /// The idle time before TCP keep-alive probes start. Without the probes, a client that vanished would occupy its
    /// worker thread forever.
    /// </summary>
    private const int KeepAliveIdleSeconds = 60;

    private readonly int _workerCount;
    private readonly Action<string> _print;
    private readonly Lock _consoleLock = new();
    private readonly Socket _listener;

    private PrimeServer(int workerCount, Action<string> print, Socket listener)
    {
        _workerCount = workerCount;
        _print = print;
        _listener = listener;
    }

    public IPEndPoint LocalEndPoint => (IPEndPoint)_listener.LocalEndPoint!;

    /// <summary>Opens the port. Clients are not served until <see cref="Run"/> is called.</summary>
    /// <param name="print">Receives console output. It must not block.</param>
    /// <exception cref="SocketException">The port is in use, or the address is not local.</exception>
    public static PrimeServer CreateAndListen(IPEndPoint address, int workerCount, Action<string> print)
    {
        var listener = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            listener.Bind(address);
            listener.Listen(ListenBacklog);
            return new PrimeServer(workerCount, print, listener);
        }
        catch
        {
            listener.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Accepts connections on the calling thread until canceled. Returns after all connections are closed and all
    /// workers have exited.
    /// </summary>
    public void Run(CancellationToken stop)
    {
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

    private List<Thread> StartWorkers(BlockingCollection<Socket> connectionQueue, CancellationToken stop)
    {
        var workers = Enumerable
            .Range(1, _workerCount)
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
    /// <returns>The connection, or null if the accept failed or the server is stopping.</returns>
    private Socket? Accept(CancellationToken stop)
    {
        try
        {
            return _listener.Accept();
        }
        catch (Exception failure)
            when (stop.IsCancellationRequested && failure is SocketException or ObjectDisposedException)
        {
            // Shutdown closes the listener to interrupt Accept, so this exception is expected.
        }
        catch (SocketException failure)
            when (failure.SocketErrorCode is SocketError.ConnectionAborted or SocketError.ConnectionReset)
        {
            // The client disconnected before it was accepted. The caller continues with the next client.
        }
        catch (SocketException)
        {
            // The usual cause is a lack of file descriptors. Keep serving the existing clients, and retry later.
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
            // The server is shutting down, so let this worker thread exit.
        }
    }

    /// <summary>Serves one client. A socket error closes the connection, and the worker keeps running.</summary>
    private void ServeClient(Socket client, CancellationToken stop)
    {
        var name = PythonAddressFormatter.Format((IPEndPoint)client.RemoteEndPoint!);
        PrintUnlessStopped($"{name} connected", stop);
        using (stop.Register(() => ShutdownSocket(client)))
        {
            try
            {
                ConfigureClientSocket(client);
                new PrimeConnectionHandler(client).Run(stop);
            }
            catch (SocketException failure) when (failure.SocketErrorCode == SocketError.TimedOut)
            {
                PrintUnlessStopped($"{name} timed out, because it has vanished or does not read its responses", stop);
            }
            catch (SocketException)
            {
                // The client reset the connection, or the server is stopping. Treat each case as a normal disconnect,
                // so that the worker thread does not crash.
            }
        }

        PrintUnlessStopped($"{name} disconnected", stop);
    }

    /// <summary>
    /// Prints a line unless the server is stopping. The lock ensures that the line cannot appear after "Shutting down".
    /// </summary>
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
            // The client has already disconnected. The disconnect wakes the worker too, so the error can be ignored.
        }
    }
}
