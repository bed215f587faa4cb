using System.Net;
using System.Net.Sockets;

namespace Ordo.EndToEnd.Tests.Clients;

/// <summary>Relays TCP connections to a member, and can discard everything that the member sends back.</summary>
internal sealed class ResponseDroppingRelay : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, TestPortAllocator.AllocateTcp());
    private readonly TaskCompletionSource _closed = new();
    private readonly TaskCompletionSource _dropped = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly int _memberPort;
    private volatile bool _isDropping;

    public ResponseDroppingRelay(MemberHttpClient member)
    {
        _memberPort = member.ApiPort;
        _listener.Start();
        Address = $"{_listener.LocalEndpoint}";
        _ = AcceptAsync();
    }

    public string Address { get; }

    /// <summary>Begins to drop responses. The task completes when the first one has been dropped.</summary>
    public Task DropResponsesAsync()
    {
        _isDropping = true;
        return _dropped.Task.WaitAsync(Eventually.DefaultTimeout, TestContext.Current.CancellationToken);
    }

    /// <summary>Closes the port and all connections.</summary>
    public void Dispose()
    {
        _listener.Dispose();
        _closed.TrySetResult();
    }

    // Nothing awaits these tasks. They end with an exception when their socket is closed.
    private async Task AcceptAsync()
    {
        while (true)
        {
            _ = RelayAsync(await _listener.AcceptSocketAsync(CancellationToken.None));
        }
    }

    private async Task RelayAsync(Socket accepted)
    {
        using var client = accepted;
        using var member = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await member.ConnectAsync(IPAddress.Loopback, _memberPort, CancellationToken.None);
        await Task.WhenAny(
            CopyAsync(client, member, isResponse: false),
            CopyAsync(member, client, isResponse: true),
            _closed.Task
        );
    }

    private async Task CopyAsync(Socket from, Socket to, bool isResponse)
    {
        var buffer = new byte[16 * 1024];
        while (await from.ReceiveAsync(buffer, CancellationToken.None) is > 0 and var count)
        {
            if (isResponse && _isDropping)
            {
                _dropped.TrySetResult();
            }
            else
            {
                await to.SendAsync(buffer.AsMemory(0, count), CancellationToken.None);
            }
        }
    }
}
