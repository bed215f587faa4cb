using System.Net;
using System.Net.Sockets;

namespace Ordo.Server.Tests.Hosting;

/// <summary>
/// The way to a member, on which answers get lost when a test wants it: requests arrive, and then the connection
/// breaks.
/// </summary>
internal sealed class ResponseDroppingProxy : IAsyncDisposable
{
    private readonly int _memberPort;
    private readonly TcpListener _listener = new(IPAddress.Loopback, FreePorts.AllocateTcp());
    private readonly CancellationTokenSource _stopSource = new();
    private readonly Task _acceptLoopTask;
    private TaskCompletionSource? _disconnectSignal;

    public ResponseDroppingProxy(int memberPort)
    {
        _memberPort = memberPort;
        _listener.Start();
        _acceptLoopTask = AcceptAsync();
    }

    public string Address => _listener.LocalEndpoint.ToString()!;

    /// <summary>From now on nothing comes back, until <see cref="BreakConnections"/>.</summary>
    public void StartDroppingResponses() =>
        _disconnectSignal = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Breaks the connections whose answers were lost; later ones are sound.</summary>
    public void BreakConnections() => Interlocked.Exchange(ref _disconnectSignal, null)!.SetResult();

    public async ValueTask DisposeAsync()
    {
        await _stopSource.CancelAsync();
        _listener.Dispose();
        await _acceptLoopTask.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stopSource.Dispose();
    }

    private async Task AcceptAsync()
    {
        var connections = new List<Task>();
        while (!_stopSource.IsCancellationRequested)
        {
            connections.Add(ProxyConnectionAsync(await _listener.AcceptTcpClientAsync(_stopSource.Token)));
        }

        await Task.WhenAll(connections);
    }

    private async Task ProxyConnectionAsync(TcpClient accepted)
    {
        using var client = accepted;
        using var upstream = new TcpClient();
        await upstream.ConnectAsync(IPAddress.Loopback, _memberPort, _stopSource.Token);
        var (clientStream, upstreamStream) = (client.GetStream(), upstream.GetStream());
        await Task.WhenAny(
            clientStream.CopyToAsync(upstreamStream, _stopSource.Token),
            ForwardResponsesAsync(upstreamStream, clientStream)
        );
    }

    private async Task ForwardResponsesAsync(NetworkStream source, NetworkStream destination)
    {
        var buffer = new byte[4096];
        while (await source.ReadAsync(buffer, _stopSource.Token) is > 0 and var count)
        {
            if (Volatile.Read(ref _disconnectSignal) is { } disconnectSignal)
            {
                await disconnectSignal.Task.WaitAsync(_stopSource.Token);
                return;
            }

            await destination.WriteAsync(buffer.AsMemory(0, count), _stopSource.Token);
        }
    }
}
