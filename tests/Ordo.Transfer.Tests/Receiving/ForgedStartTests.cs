using System.Net.Sockets;
using System.Text;
using Ordo.Transfer.Storage;
using Ordo.Transfer.Tests.Fast;

namespace Ordo.Transfer.Tests.Receiving;

/// <summary>
/// The start of a classic file is one datagram, which anybody can send in another's name: it must cost nobody anything.
/// </summary>
public sealed class ForgedStartTests : IDisposable
{
    private readonly TwoDirectories _files = new();

    public void Dispose() => _files.Dispose();

    [Fact]
    public async Task It_takes_no_room_from_others()
    {
        using var receiver = new RunningReceiver(_files.There);
        var half = (new DriveInfo(_files.There).AvailableFreeSpace - InboxOptions.DefaultReserve) / 2;
        foreach (var name in new[] { "a", "b", "c", "d" })
        {
            Assert.Equal("a | 1 | 1024", await AskAsync(receiver, $"s | 0 | {name} | {half}"));
        }
    }

    [Fact]
    public async Task It_empties_no_file_that_is_there()
    {
        File.WriteAllText($"{_files.There}/thesis.pdf", "years of work");
        using var receiver = new RunningReceiver(
            _files.There,
            inbox: new InboxOptions(_files.There) { Overwrite = true }
        );
        Assert.Equal("a | 1 | 1024", await AskAsync(receiver, "s | 0 | thesis.pdf | 0"));
        Assert.Equal("years of work", File.ReadAllText($"{_files.There}/thesis.pdf"));
    }

    private static async Task<string> AskAsync(RunningReceiver receiver, string message)
    {
        using var client = new UdpClient();
        client.Connect(receiver.Local);
        await client.SendAsync(Encoding.ASCII.GetBytes(message), TestContext.Current.CancellationToken);
        return Encoding.ASCII.GetString((await client.ReceiveAsync(TestContext.Current.CancellationToken)).Buffer);
    }
}
