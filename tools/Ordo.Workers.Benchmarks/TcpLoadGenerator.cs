using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Ordo.CommandLine;
using Ordo.Workers.Tcp;

namespace Ordo.Workers.Benchmarks;

/// <summary>Runs TCP clients that each send a new batch as soon as the previous batch is answered.</summary>
/// <param name="ConnectionCount">The number of clients, from 1 to <see cref="MaxConnections"/>.</param>
/// <param name="PipelineDepth">The requests per batch, from 1 to <see cref="MaxPipelineDepth"/>.</param>
/// <param name="Duration">The duration of the measurement.</param>
internal sealed record TcpLoadGenerator(int ConnectionCount, int PipelineDepth, TimeSpan Duration)
{
    /// <summary>The connection limit. Each connection uses one client thread and one server thread.</summary>
    public const int MaxConnections = PrimeServerOptions.MaxWorkers;

    /// <summary>
    /// A batch of this size fits in the socket buffers, so the client and server cannot deadlock while sending.
    /// </summary>
    public const int MaxPipelineDepth = 2048;

    /// <summary>
    /// How long a client waits for a response. A response normally takes microseconds, so a timeout means that no
    /// server thread is serving the client.
    /// </summary>
    private const int ReceiveTimeoutMs = 5000;

    /// <summary>Measures a server in this process that has a worker for each client.</summary>
    /// <returns>The responses per second.</returns>
    public async Task<double> RunAgainstInProcessServerAsync(CancellationToken stop)
    {
        var options = new PrimeServerOptions(new IPEndPoint(IPAddress.Loopback, 0))
        {
            WorkerCount = Math.Max(ConnectionCount, PrimeServerOptions.MinWorkers),
        };
        using var server = PrimeServer.CreateAndListen(options, static _ => { });
        using var stopServer = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var serverTask = RunOnThread(() => server.Run(stopServer.Token));
        try
        {
            return await RunAsync(new HostAndPort($"{server.LocalEndPoint.Address}", server.LocalEndPoint.Port), stop);
        }
        finally
        {
            await stopServer.CancelAsync();
            await serverTask;
        }
    }

    /// <summary>Measures a server that has a worker for each client.</summary>
    /// <returns>The responses per second.</returns>
    /// <exception cref="SocketException">The server is unreachable.</exception>
    /// <exception cref="IOException">The server disconnected, timed out or responded incorrectly.</exception>
    public async Task<double> RunAsync(HostAndPort server, CancellationToken stop)
    {
        var batches = new TcpLoadBatches(PipelineDepth);
        var clients = new List<Socket>(ConnectionCount);
        try
        {
            while (clients.Count < ConnectionCount)
            {
                clients.Add(Connect(server));
            }

            using var deadline = CancellationTokenSource.CreateLinkedTokenSource(stop);
            using var stopRegistration = stop.Register(() => clients.ForEach(client => client.Dispose()));
            var started = 0L;
            using var startBarrier = new Barrier(ConnectionCount, _ =>
            {
                started = Stopwatch.GetTimestamp();
                deadline.CancelAfter(Duration);
            });
            var responseCounts = await Task.WhenAll(
                clients.Select(client =>
                    RunOnThread(() =>
                    {
                        startBarrier.SignalAndWait(stop);
                        return RunClient(client, batches, deadline.Token);
                    })
                )
            );
            return responseCounts.Sum() / Stopwatch.GetElapsedTime(started).TotalSeconds;
        }
        catch (Exception failure)
            when (stop.IsCancellationRequested && failure is SocketException or ObjectDisposedException or IOException)
        {
            throw new OperationCanceledException(stop);
        }
        finally
        {
            clients.ForEach(client => client.Dispose());
        }
    }

    /// <summary>Sends at least one batch, and continues until canceled.</summary>
    /// <returns>The number of responses received.</returns>
    private static long RunClient(Socket client, TcpLoadBatches batches, CancellationToken stop)
    {
        var received = new byte[batches.MaxBatchResponseLength];
        long responseCount = 0;
        var round = 0;
        do
        {
            var (numbers, expected) = batches[round++];
            client.Send(numbers);
            for (var length = 0; length < expected.Length; )
            {
                var bytesRead = ReceiveResponseBytes(client, received.AsSpan(length, expected.Length - length));
                length += bytesRead > 0 ? bytesRead : throw new IOException("the server closed the connection.");
            }

            responseCount += received.AsSpan().StartsWith(expected)
                ? batches.BatchSize
                : throw new IOException("the server sent an incorrect response.");
        } while (!stop.IsCancellationRequested);

        return responseCount;
    }

    private static int ReceiveResponseBytes(Socket client, Span<byte> buffer)
    {
        try
        {
            return client.Receive(buffer);
        }
        catch (SocketException failure) when (failure.SocketErrorCode is SocketError.TimedOut or SocketError.WouldBlock)
        {
            throw new IOException(
                "a client timed out. Start the server with at least as many --workers as there are --connections.",
                failure
            );
        }
    }

    private static Socket Connect(HostAndPort server)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp)
        {
            NoDelay = true,
            ReceiveTimeout = ReceiveTimeoutMs,
        };
        try
        {
            socket.Connect(server.Host, server.Port);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private static Task RunOnThread(Action action) =>
        Task.Factory.StartNew(action, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private static Task<long> RunOnThread(Func<long> function) =>
        Task.Factory.StartNew(function, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
}
