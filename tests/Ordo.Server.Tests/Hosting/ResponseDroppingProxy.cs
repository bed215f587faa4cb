using System.Net;
using System.Net.Sockets;

namespace Ordo.Server.Tests.Hosting;

/// <summary>A TCP proxy that forwards requests to a member and can drop the responses.</summary>
internal sealed class ResponseDroppingProxy : IAsyncDisposable
{
    private readonly int _upstreamMemberPort;
    private readonly TcpListener _listener = new(IPAddress.Loopback, TestPortAllocator.AllocateTcp());
    private readonly CancellationTokenSource _shutdownTokenSource = new();
    private readonly Task _acceptLoopTask;
    private TaskCompletionSource? _breakConnectionsSignal;
    private int _freezeCount;

    public ResponseDroppingProxy(int memberPort)
    {
        _upstreamMemberPort = memberPort;
        _listener.Start();
        _acceptLoopTask = RunAcceptLoopAsync();
    }

    public string ListenAddress => _listener.LocalEndpoint.ToString()!;

    /// <summary>Drops all responses until <see cref="BreakConnections"/> is called.</summary>
    public void StartDroppingResponses() =>
        _breakConnectionsSignal = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Drops all further responses on the open connections. Later connections work normally.</summary>
    public void FreezeOpenConnections() => Interlocked.Increment(ref _freezeCount);

    /// <summary>Closes the connections whose responses were dropped. Later connections work normally.</summary>
    public void BreakConnections() => Interlocked.Exchange(ref _breakConnectionsSignal, null)!.SetResult();

    public async ValueTask DisposeAsync()
    {
        await _shutdownTokenSource.CancelAsync();
        _listener.Dispose();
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
        using var upstream = new TcpClient();
        await upstream.ConnectAsync(IPAddress.Loopback, _upstreamMemberPort, _shutdownTokenSource.Token);
        var (clientStream, upstreamStream) = (client.GetStream(), upstream.GetStream());
        await Task.WhenAny(
            clientStream.CopyToAsync(upstreamStream, _shutdownTokenSource.Token),
            ForwardResponsesAsync(upstreamStream, clientStream)
        );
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
                await disconnectSignal.Task.WaitAsync(_shutdownTokenSource.Token);
                return;
            }

            await destination.WriteAsync(buffer.AsMemory(0, count), _shutdownTokenSource.Token);
        }
    }
}
