using System.Text;
using Ordo.Primitives;
using Ordo.Transfer.Core;
using Ordo.Transfer.Core.StopAndWait;

namespace Ordo.Transfer.Tests.StopAndWait;

public sealed class StopAndWaitSenderTests
{
    private static readonly PeerEndPoint ReceiverPeer = new(2, 7600);
    private static readonly Instant StartTime = new(1_000_000);

    [Fact]
    public void Splits_a_file_by_the_server_buffer_size()
    {
        var sender = new StopAndWaitSender(ReceiverPeer, "a.txt", 10, supportsFastMode: false);
        Assert.Equal(StopAndWaitSenderAction.Send, sender.RequestStartMessageSend(StartTime));
        Assert.Equal("s | 0 | a.txt | 10", GetPendingDatagramText(sender));
        Assert.Equal(StopAndWaitSenderAction.ReadFile, sender.HandleDatagram(ReceiverPeer, "a | 1 | 16"u8));
        Assert.Equal("d | 1 | 01234567", FillPayloadAndGetMessage(sender));
        Assert.Equal(StopAndWaitSenderAction.ReadFile, sender.HandleDatagram(ReceiverPeer, "a | 2"u8));
        Assert.Equal("d | 2 | 89", FillPayloadAndGetMessage(sender));
        Assert.Equal(StopAndWaitSenderAction.Done, sender.HandleDatagram(ReceiverPeer, "a | 3"u8));
        Assert.Equal(10, sender.AckedBytes);
    }

    [Fact]
    public void Empty_file_needs_only_the_start_message()
    {
        var sender = new StopAndWaitSender(ReceiverPeer, "a", 0, supportsFastMode: false);
        sender.RequestStartMessageSend(StartTime);
        Assert.Equal(StopAndWaitSenderAction.Done, sender.HandleDatagram(ReceiverPeer, "a | 1 | 1024"u8));
    }

    [Fact]
    public void Times_out_after_five_transmissions_half_a_second_apart()
    {
        var sender = new StopAndWaitSender(ReceiverPeer, "a", 1, supportsFastMode: false);
        Assert.Equal(StopAndWaitSenderAction.Send, sender.RequestStartMessageSend(StartTime));
        for (var i = 1; i < 5; i++)
        {
            Assert.Equal(StartTime + TimeSpan.FromSeconds(0.5 * i), sender.AckDeadline);
            Assert.Equal(StopAndWaitSenderAction.Send, sender.Tick(sender.AckDeadline));
        }

        Assert.Equal(StartTime + TimeSpan.FromSeconds(2.5), sender.AckDeadline);
        Assert.Equal(StopAndWaitSenderAction.TimedOut, sender.Tick(sender.AckDeadline));
        Assert.Equal(Instant.DistantFuture, sender.AckDeadline);
    }

    [Fact]
    public void Transmission_count_resets_for_each_message()
    {
        var sender = CreateStartedSender(2000);
        for (var i = 0; i < 4; i++)
        {
            Assert.Equal(StopAndWaitSenderAction.Send, sender.Tick(sender.AckDeadline));
        }

        Assert.Equal(StopAndWaitSenderAction.ReadFile, sender.HandleDatagram(ReceiverPeer, "a | 2"u8));
        sender.OnPayloadFilled(StartTime);
        for (var i = 0; i < 4; i++)
        {
            Assert.Equal(StopAndWaitSenderAction.Send, sender.Tick(sender.AckDeadline));
        }

        Assert.Equal(StopAndWaitSenderAction.TimedOut, sender.Tick(sender.AckDeadline));
    }

    [Theory]
    [InlineData("a | 1")]
    [InlineData("a | 1 | 1024")]
    [InlineData("a | 3")]
    [InlineData("a | x")]
    [InlineData("a | 2x")]
    [InlineData("")]
    [InlineData("d | 1 | x")]
    public void Ignores_unexpected_acks(string text)
    {
        var sender = CreateStartedSender(2000);
        var deadline = sender.AckDeadline;
        Assert.Equal(StopAndWaitSenderAction.Wait, sender.HandleDatagram(ReceiverPeer, Encoding.ASCII.GetBytes(text)));
        Assert.Equal((deadline, 0), (sender.AckDeadline, sender.AckedBytes));
    }

    [Fact]
    public void Ignores_acks_from_other_peers()
    {
        var sender = CreateStartedSender(2000);
        Assert.Equal(StopAndWaitSenderAction.Wait, sender.HandleDatagram(ReceiverPeer with { Port = 7601 }, "a | 2"u8));
        Assert.Equal(StopAndWaitSenderAction.Wait, sender.HandleDatagram(ReceiverPeer with { Address = 3 }, "a | 2"u8));
    }

    [Fact]
    public void Ignores_a_start_ack_without_a_buffer_size()
    {
        var sender = new StopAndWaitSender(ReceiverPeer, "a", 1, supportsFastMode: false);
        sender.RequestStartMessageSend(StartTime);
        Assert.Equal(StopAndWaitSenderAction.Wait, sender.HandleDatagram(ReceiverPeer, "a | 1"u8));
    }

    [Fact]
    public void Fails_if_the_server_buffer_cannot_hold_any_payload()
    {
        var sender = new StopAndWaitSender(ReceiverPeer, "a", 1, supportsFastMode: false);
        sender.RequestStartMessageSend(StartTime);
        Assert.Equal(StopAndWaitSenderAction.ServerBufferTooSmall, sender.HandleDatagram(ReceiverPeer, "a | 1 | 8"u8));
    }

    [Fact]
    public void Caps_the_buffer_size_at_the_udp_maximum()
    {
        var sender = new StopAndWaitSender(ReceiverPeer, "a", 1_000_000, supportsFastMode: false);
        sender.RequestStartMessageSend(StartTime);
        Assert.Equal(StopAndWaitSenderAction.ReadFile, sender.HandleDatagram(ReceiverPeer, "a | 1 | 1000000000000"u8));
        Assert.Equal(65_507, sender.PendingDatagram.Length);
    }

    [Theory]
    [InlineData(true, "a | 1 | 01024", (int)StopAndWaitSenderAction.UpgradeToFastMode)]
    [InlineData(true, "a | 1 | 1024", (int)StopAndWaitSenderAction.ReadFile)]
    [InlineData(false, "a | 1 | 01024", (int)StopAndWaitSenderAction.ReadFile)]
    public void Upgrades_to_fast_mode_only_if_both_sides_support_it(
        bool supportsFastMode,
        string ack,
        int expectedAction
    )
    {
        var sender = new StopAndWaitSender(ReceiverPeer, "a", 5000, supportsFastMode);
        sender.RequestStartMessageSend(StartTime);
        Assert.Equal(supportsFastMode ? "s | 0 | a | 05000" : "s | 0 | a | 5000", GetPendingDatagramText(sender));
        Assert.Equal(
            (StopAndWaitSenderAction)expectedAction,
            sender.HandleDatagram(ReceiverPeer, Encoding.ASCII.GetBytes(ack))
        );
    }

    private static StopAndWaitSender CreateStartedSender(int size)
    {
        var sender = new StopAndWaitSender(ReceiverPeer, "a", size, supportsFastMode: false);
        sender.RequestStartMessageSend(StartTime);
        sender.HandleDatagram(ReceiverPeer, "a | 1 | 1024"u8);
        sender.OnPayloadFilled(StartTime);
        return sender;
    }

    private static string FillPayloadAndGetMessage(StopAndWaitSender sender)
    {
        for (var i = 0; i < sender.PayloadBuffer.Length; i++)
        {
            sender.PayloadBuffer[i] = (byte)('0' + sender.AckedBytes + i);
        }

        Assert.Equal(StopAndWaitSenderAction.Send, sender.OnPayloadFilled(StartTime));
        return GetPendingDatagramText(sender);
    }

    private static string GetPendingDatagramText(StopAndWaitSender sender) =>
        Encoding.ASCII.GetString(sender.PendingDatagram);
}
