using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Ordo.Systems.Labs.Transfer;

namespace Ordo.Systems.Tests.Labs.Transfer;

/// <summary>Uses real sockets and files. The clock stands still, so no timeout of the protocol can fire.</summary>
public sealed class TransferServerTests : IAsyncDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly TestClock _clock = new();
    private readonly DatagramSocket _socket = new(new IPEndPoint(IPAddress.Loopback, 0));
    private readonly CancellationTokenSource _stop = new(Eventually.DefaultTimeout);
    private readonly ConcurrentQueue<string> _log = new();
    private readonly Task _serverTask;

    public TransferServerTests() =>
        _serverTask = new TransferServer(_socket, _folder["inbox"], long.MaxValue, _log.Enqueue, _clock).RunAsync(
            _stop.Token
        );

    public async ValueTask DisposeAsync()
    {
        await StopServerAsync();
        _stop.Dispose();
        _socket.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task Ten_clients_send_at_once()
    {
        var contents = Enumerable
            .Range(0, 10)
            .Select(index => string.Join(" | ", Enumerable.Range(index, index * 1000)))
            .ToList();

        await Task.WhenAll(
            contents.Select((content, index) => SendAsync($"{index}", content, window: 1 + (index % 4)))
        );

        Assert.All(contents, (content, index) => Assert.Equal(content, Read($"inbox/{index}")));
    }

    [Fact]
    public async Task A_client_cannot_replace_a_file_or_leave_the_directory()
    {
        File.CreateSymbolicLink(_folder["inbox/f"], _folder["outside"]);

        await SendAsync("../f", "first");
        await SendAsync("..\\f", "second");

        Assert.Equal("first", Read("inbox/f.1"));
        Assert.Equal("second", Read("inbox/f.2"));
        Assert.Empty(Directory.GetFiles(_folder.Path));
    }

    [Fact]
    public async Task Hostile_datagrams_leave_nothing_behind()
    {
        using var attacker = new UdpClient();
        string[] datagrams = ["", "d | 1 | x", new('x', 5000), "s | 0 | big | 999999999999999999", "s | 0 | half | 9"];
        foreach (var datagram in datagrams)
        {
            await attacker.SendAsync(Encoding.UTF8.GetBytes(datagram), _socket.Address, _stop.Token);
        }

        await attacker.ReceiveAsync(_stop.Token);
        await SendAsync("f", "content");
        await StopServerAsync();

        Assert.Contains(_log, line => line.Contains("too little free space", StringComparison.Ordinal));
        Assert.Equal([_folder["inbox/f"]], Directory.GetFiles(_folder["inbox"]));
    }

    [Fact]
    public async Task Start_messages_cannot_claim_the_disk()
    {
        var size = new DriveInfo(_folder.Path).AvailableFreeSpace / 8;
        for (var count = 0; count < 10; count++)
        {
            using var client = new UdpClient();
            await client.SendAsync(Encoding.UTF8.GetBytes($"s | 0 | f | {size}"), _socket.Address, _stop.Token);
            var response = await client.ReceiveAsync(_stop.Token);
            Assert.Equal("a | 1 | 1024", Encoding.UTF8.GetString(response.Buffer));
        }
    }

    [Fact]
    public void A_server_finds_only_its_own_partial_files()
    {
        using var file = new PartialFile(_folder.Path, serverPort: 1, size: 1);
        Assert.Single(PartialFile.FindAll(_folder.Path, serverPort: 1));
        Assert.Empty(PartialFile.FindAll(_folder.Path, serverPort: 2));
    }

    private string Read(string path) => File.ReadAllText(_folder[path]);

    private async Task SendAsync(string name, string content, int window = 1)
    {
        using var file = new MemoryStream(Encoding.UTF8.GetBytes(content));
        Assert.True(
            await new TransferClient(_socket.Address, window, _ => { }, _clock).SendAsync(file, name, _stop.Token)
        );
    }

    private async Task StopServerAsync()
    {
        await _stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => _serverTask);
    }
}
