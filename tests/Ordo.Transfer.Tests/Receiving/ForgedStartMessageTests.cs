using System.Net.Sockets;
using System.Text;
using Ordo.Transfer.Storage;
using Ordo.Transfer.Tests.Fast;

namespace Ordo.Transfer.Tests.Receiving;

/// <summary>
/// An attacker can forge the message that starts a transfer. The receiver must therefore not reserve disk space or
/// destroy data in response to that message.
/// </summary>
[Kind(TestKind.RealTime)]
public sealed class ForgedStartMessageTests : IDisposable
{
    private readonly TransferDirectories _directories = new();

    public void Dispose() => _directories.Dispose();

    [Fact]
    public async Task Start_message_reserves_no_disk_space()
    {
        using var receiver = new FastReceiverFixture(_directories.DestinationDirectoryPath);
        var halfOfFreeSpace =
            (new DriveInfo(_directories.DestinationDirectoryPath).AvailableFreeSpace - InboxOptions.DefaultMinFreeSpace)
            / 2;
        foreach (var name in new[] { "a", "b", "c", "d" })
        {
            Assert.Equal(
                "a | 1 | 1024",
                await SendAndReceiveDatagramAsync(receiver, $"s | 0 | {name} | {halfOfFreeSpace}")
            );
        }
    }

    [Fact]
    public async Task Start_message_does_not_truncate_an_existing_file()
    {
        File.WriteAllText($"{_directories.DestinationDirectoryPath}/thesis.pdf", "years of work");
        using var receiver = new FastReceiverFixture(
            _directories.DestinationDirectoryPath,
            inboxOptions: new InboxOptions(_directories.DestinationDirectoryPath) { Overwrite = true }
        );
        Assert.Equal("a | 1 | 1024", await SendAndReceiveDatagramAsync(receiver, "s | 0 | thesis.pdf | 0"));
        Assert.Equal("years of work", File.ReadAllText($"{_directories.DestinationDirectoryPath}/thesis.pdf"));
    }

    private static async Task<string> SendAndReceiveDatagramAsync(FastReceiverFixture receiver, string message)
    {
        using var client = new UdpClient();
        client.Connect(receiver.LocalEndPoint);
        await client.SendAsync(Encoding.ASCII.GetBytes(message), TestContext.Current.CancellationToken);
        return Encoding.ASCII.GetString((await client.ReceiveAsync(TestContext.Current.CancellationToken)).Buffer);
    }
}
