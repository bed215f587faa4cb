using System.Net;
using System.Net.Sockets;

namespace Ordo.Server.Tests.Hosting;

/// <summary>
/// The way to a member, on which answers get lost when a test wants it: requests arrive, and then the connection
/// breaks.
/// </summary>
internal sealed class AnswerLoser : IAsyncDisposable
{
    private readonly int _memberPort;
    private readonly TcpListener _listener = new(IPAddress.Loopback, FreePorts.Tcp());
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _accepting;
    private TaskCompletionSource? _broken;

    public AnswerLoser(int memberPort)
    {
        _memberPort = memberPort;
        _listener.Start();
        _accepting = AcceptAsync();
    }

    public string Address => _listener.LocalEndpoint.ToString()!;

    /// <summary>From now on nothing comes back, until <see cref="Break"/>.</summary>
    public void Lose() => _broken = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Breaks the connections whose answers were lost; later ones are sound.</summary>
    public void Break() => Interlocked.Exchange(ref _broken, null)!.SetResult();

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        _listener.Dispose();
        await _accepting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    private async Task AcceptAsync()
    {
        var served = new List<Task>();
        while (!_stop.IsCancellationRequested)
        {
            served.Add(ServeAsync(await _listener.AcceptTcpClientAsync(_stop.Token)));
        }

        await Task.WhenAll(served);
    }

    private async Task ServeAsync(TcpClient accepted)
    {
        using var client = accepted;
        using var member = new TcpClient();
        await member.ConnectAsync(IPAddress.Loopback, _memberPort, _stop.Token);
        var (near, far) = (client.GetStream(), member.GetStream());
        await Task.WhenAny(near.CopyToAsync(far, _stop.Token), AnswerAsync(far, near));
    }

    private async Task AnswerAsync(NetworkStream from, NetworkStream to)
    {
        var bytes = new byte[4096];
        while (await from.ReadAsync(bytes, _stop.Token) is > 0 and var count)
        {
            if (Volatile.Read(ref _broken) is { } broken)
            {
                await broken.Task.WaitAsync(_stop.Token);
                return;
            }

            await to.WriteAsync(bytes.AsMemory(0, count), _stop.Token);
        }
    }
}
