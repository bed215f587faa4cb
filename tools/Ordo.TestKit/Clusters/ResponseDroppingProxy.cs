using System.Net;
using System.Net.Sockets;

namespace Ordo.TestKit;

/// <summary>A TCP proxy that forwards requests to a member and can drop the responses, or the requests too.</summary>
public sealed class ResponseDroppingProxy : IAsyncDisposable
{
    private readonly int _upstreamMemberPort;
    private readonly TcpListener _listener;
    private readonly CancellationTokenSource _shutdownTokenSource = new();
    private readonly Task _acceptLoopTask;
    private readonly TaskCompletionSource _dropped = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TaskCompletionSource? _breakConnectionsSignal;
    private int _freezeCount;
    private volatile bool _dropsRequests;

    public ResponseDroppingProxy(int memberPort, IPEndPoint? listenEndPoint = null)
    {
        _upstreamMemberPort = memberPort;
        _listener = new TcpListener(listenEndPoint ?? new(IPAddress.Loopback, TestPortAllocator.AllocateTcp()));
        _listener.Start();
        _acceptLoopTask = RunAcceptLoopAsync();
    }

    public string ListenAddress => _listener.LocalEndpoint.ToString()!;

    /// <summary>Drops everything that is sent to the member from now on.</summary>
    public void StartDroppingRequests() => _dropsRequests = true;

    /// <summary>Drops all responses until <see cref="BreakConnections"/> is called.</summary>
    public void StartDroppingResponses() =>
        _breakConnectionsSignal = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Starts to drop responses, and waits until the first one has been dropped.</summary>
    public Task DropResponsesAsync()
    {
        StartDroppingResponses();
        return _dropped.Task.WaitAsync(Eventually.DefaultTimeout, _shutdownTokenSource.Token);
    }

    /// <summary>Drops all further responses on the open connections. Later connections work normally.</summary>
    public void FreezeOpenConnections() => Interlocked.Increment(ref _freezeCount);

    /// <summary>Closes the connections whose responses were dropped. Later connections work normally.</summary>
    public void BreakConnections() => Interlocked.Exchange(ref _breakConnectionsSignal, null)!.SetResult();

    public async ValueTask DisposeAsync()
    {
        _listener.Dispose();
        await _shutdownTokenSource.CancelAsync();
        await _acceptLoopTask.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _shutdownTokenSource.Dispose();
    }

    private async Task RunAcceptLoopAsync()
    {
        var connections = new List<Task>();
        while (!_shutdownTokenSource.IsCancellationRequested)
        {
            connections.Add(ProxyConnectionAsync(await _listener.AcceptTcpClientAsync(_shutdownTokenSource.Token)));
        }

        await Task.WhenAll(connections);
    }

    private async Task ProxyConnectionAsync(TcpClient accepted)
    {
        using var client = accepted;
        using var upstream = new TcpClient { NoDelay = true };
        await upstream.ConnectAsync(IPAddress.Loopback, _upstreamMemberPort, _shutdownTokenSource.Token);
        var (clientStream, upstreamStream) = (client.GetStream(), upstream.GetStream());
        await Task.WhenAny(
            ForwardRequestsAsync(clientStream, upstreamStream),
            ForwardResponsesAsync(upstreamStream, clientStream)
        );
    }

    private async Task ForwardRequestsAsync(NetworkStream source, NetworkStream destination)
    {
        var buffer = new byte[64 * 1024];
        while (await source.ReadAsync(buffer, _shutdownTokenSource.Token) is > 0 and var count)
        {
            if (!_dropsRequests)
            {
                await destination.WriteAsync(buffer.AsMemory(0, count), _shutdownTokenSource.Token);
            }
        }
    }

    private async Task ForwardResponsesAsync(NetworkStream source, NetworkStream destination)
    {
        var freezeCountAtStart = Volatile.Read(ref _freezeCount);
        var buffer = new byte[4096];
        while (await source.ReadAsync(buffer, _shutdownTokenSource.Token) is > 0 and var count)
        {
            if (Volatile.Read(ref _freezeCount) != freezeCountAtStart)
            {
                continue;
            }

            if (Volatile.Read(ref _breakConnectionsSignal) is { } disconnectSignal)
            {
                _dropped.TrySetResult();
                await disconnectSignal.Task.WaitAsync(_shutdownTokenSource.Token);
                return;
            }

            await destination.WriteAsync(buffer.AsMemory(0, count), _shutdownTokenSource.Token);
        }
    }
}
