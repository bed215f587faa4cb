using System.Net;
using System.Net.Sockets;
using Ordo.Transfer.Core;
using Ordo.Transfer.Udp;

namespace Ordo.Transfer.Tests.Udp;

/// <summary>
/// Tests both UDP socket implementations over loopback. The Linux socket batches several datagrams per system call. The
/// portable socket makes one call per datagram.
/// </summary>
public sealed class UdpSocketTests
{
    private static readonly IPEndPoint EphemeralLoopbackEndPoint = new(IPAddress.Loopback, 0);

    public static TheoryData<bool, bool> BatchingCombinations =>
        OperatingSystem.IsLinux() ? [(true, true), (true, false), (false, true), (false, false)] : [(false, false)];

    [Theory]
    [MemberData(nameof(BatchingCombinations))]
    public void Datagrams_of_various_sizes_arrive_intact(bool isBatchedSender, bool isBatchedReceiver)
    {
        using var sender = OpenPort(isBatchedSender, EphemeralLoopbackEndPoint);
        using var receiver = OpenPort(isBatchedReceiver, EphemeralLoopbackEndPoint);
        int[] sizes = [1, 1400, 1400, 1400, 700, 1400, 1400, 65_507, 8_952, 1_452, 1_232, 1_232, 3];
        foreach (var (index, size) in sizes.Index())
        {
            sender.ReserveOutgoingDatagram(size, receiver.LocalEndPoint.ToPeerEndPoint()).Fill((byte)index);
        }

        sender.Flush();
        Assert.Equal(
            sizes.Index().Select(entry => (entry.Item, (byte)entry.Index, sender.LocalEndPoint.ToPeerEndPoint())),
            ReceiveDatagrams(receiver, sizes.Length)
        );
    }

    [Fact]
    [Tier(TestTier.Integration)]
    public void Sends_and_receives_over_IPv6()
    {
        Prerequisite.Require(Socket.OSSupportsIPv6, "IPv6");
        using var sender = UdpSocket.Open(new IPEndPoint(IPAddress.IPv6Loopback, 0));
        using var receiver = UdpSocket.Open(new IPEndPoint(IPAddress.IPv6Loopback, 0));
        sender.ReserveOutgoingDatagram(5, receiver.LocalEndPoint.ToPeerEndPoint()).Fill(7);
        sender.Flush();
        Assert.Equal([(5, (byte)7, sender.LocalEndPoint.ToPeerEndPoint())], ReceiveDatagrams(receiver, 1));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void InterruptWait_ends_a_current_or_subsequent_wait(bool isBatched)
    {
        using var port = OpenPort(isBatched && OperatingSystem.IsLinux(), EphemeralLoopbackEndPoint);
        port.InterruptWait();
        port.WaitForDatagrams(-1);
        var waiter = new Thread(() => port.WaitForDatagrams(-1));
        waiter.Start();
        port.InterruptWait();
        waiter.Join();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Dispose_can_be_called_twice(bool isBatched)
    {
        var port = OpenPort(isBatched && OperatingSystem.IsLinux(), EphemeralLoopbackEndPoint);
        port.Dispose();

        // Freeing the native buffers a second time would crash the test process.
        Assert.Null(Record.Exception(port.Dispose));
    }

    private static UdpSocket OpenPort(bool isBatched, IPEndPoint local) =>
        isBatched
            ? new LinuxBatchingUdpSocket(UdpSocket.CreateBoundSocket(local))
            : new PortableUdpSocket(UdpSocket.CreateBoundSocket(local));

    private static List<(int Size, byte FirstByte, PeerEndPoint From)> ReceiveDatagrams(UdpSocket port, int count)
    {
        var received = new List<(int, byte, PeerEndPoint)>();
        while (received.Count < count)
        {
            port.WaitForDatagrams(10_000_000);
            var batchSize = port.ReceiveBatch();
            Assert.True(batchSize > 0, $"only {received.Count} datagrams came");
            for (var i = 0; i < batchSize; i++)
            {
                var bytes = port.GetReceivedDatagram(i, out var from);
                Assert.False(bytes.ContainsAnyExcept(bytes[0]));
                received.Add((bytes.Length, bytes[0], from));
            }
        }

        return received;
    }
}
