using Ordo.Primitives;
using Ordo.Systems.Labs.Transfer.Core;

namespace Ordo.Systems.Tests.Labs.Transfer;

public sealed class SenderTests
{
    private static readonly Instant Zero = new(0);

    [Theory]
    [InlineData(1, null)]
    [InlineData(1, 8L)]
    [InlineData(8, null)]
    public void Stop_and_wait_is_used_unless_both_sides_want_a_window(int requested, long? granted)
    {
        var sender = CreateSender(requested);
        var first = Assert.Single(sender.OnMessage(Zero, new StartAck(1, 100, granted)));
        Assert.Equal(100, MessageCodec.Encode(first).Length);
        Assert.Equal([2], Receive(sender, new DataAck(2)));
        Assert.Equal([3], Receive(sender, new DataAck(3)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_client_gives_up_after_five_tries(bool isStartAcknowledged)
    {
        var sender = CreateSender(window: 1);
        var first = sender.Start(Zero);
        if (isStartAcknowledged)
        {
            first = sender.OnMessage(Zero, new StartAck(1, 1024));
        }

        for (var attempt = 2; attempt <= 5; attempt++)
        {
            Assert.Equal(first, sender.OnTimeout(sender.Deadline));
        }

        Assert.Equal(TimeSpan.FromSeconds(2.5), sender.Deadline - Zero);
        Assert.Empty(sender.OnTimeout(sender.Deadline));
        Assert.Equal(SenderState.GaveUp, sender.State);
    }

    [Fact]
    public void Unexpected_acknowledgments_change_nothing()
    {
        var sender = CreateSender(window: 1);
        Assert.Empty(Receive(sender, new StartAck(2, 1024)));
        Assert.Empty(Receive(sender, new StartAck(1, 8)));
        Assert.Equal([1], Receive(sender, new StartAck(1, 1024)));

        Message[] unexpected = [new StartAck(1, 1024), new DataAck(1), new DataAck(3), new DataAck(1, 2)];
        Assert.All(unexpected, ack => Assert.Empty(sender.OnMessage(new Instant(1000), ack)));
        Assert.Equal(Zero + Sender.AckTimeout, sender.Deadline);
    }

    [Fact]
    public void A_window_repeats_only_the_lost_message()
    {
        var sender = CreateSender(window: 4);
        Assert.Equal([1, 2, 3, 4], Receive(sender, new StartAck(1, 1024, 256)));
        Assert.Empty(Receive(sender, new DataAck(1, 2)));
        Assert.Empty(Receive(sender, new DataAck(1, 3)));
        Assert.Equal([1], Receive(sender, new DataAck(1, 4)));

        // The loss has halved the congestion window.
        Assert.Equal([5, 6], Receive(sender, new DataAck(5)));
    }

    [Fact]
    public void Slow_start_doubles_the_window_and_a_timeout_resets_it()
    {
        var sender = CreateSender(window: 64);
        Assert.Equal(4, Receive(sender, new StartAck(1, 1024, 256)).Count);
        Assert.Equal(8, Receive(sender, new DataAck(5)).Count);
        Assert.Single(sender.OnTimeout(sender.Deadline));
        Assert.Equal([6, 7], Receive(sender, new DataAck(6)));
    }

    private static Sender CreateSender(int window) => new("f", 100_000, window, length => new byte[length]);

    private static List<long> Receive(Sender sender, Message ack) =>
        [.. sender.OnMessage(Zero, ack).Cast<DataMessage>().Select(data => data.SequenceNumber)];
}
