using Ordo.Machine;
using Ordo.Node.Wire;
using Ordo.State;

namespace Ordo.Node.Hosting.Tests;

/// <summary>Greetings between members of different versions.</summary>
public sealed class HelloCodecTests
{
    private static readonly Hello Today = new(
        new MemberId(1),
        new MemberId(2),
        Guid.NewGuid(),
        Roster: null,
        new Incarnation(7, 9)
    );

    [Fact]
    public void A_greeting_tells_the_highest_level_that_the_member_knows() => Assert.Equal((Today, null), Sent(Today));

    [Fact]
    public void A_handshake_carries_the_bootstrap_fields_but_cannot_claim_to_be_authenticated()
    {
        var hello = Today with
        {
            Origin = new ClusterOrigin(1_800_000_000_000, IsBootstrapped: true),
            FoundCluster = Guid.NewGuid(),
            IsListening = true,
            HasLeader = true,
        };
        Assert.Equal((hello, null), Sent(hello with { IsAuthenticated = true }));
    }

    [Fact]
    public void That_a_directory_is_damaged_is_told_to_those_who_can_let_it_go()
    {
        var damaged = Today with { IsDamaged = true };
        Assert.Equal((damaged, null), Sent(damaged));
        Assert.Equal((Today, null), Sent(damaged, FeatureLevel.Members));
    }

    [Fact]
    public void A_greeting_to_a_member_of_the_first_level_is_of_the_version_before_and_tells_no_level()
    {
        Assert.Equal((Today with { Level = FeatureLevel.First }, null), Sent(Today, FeatureLevel.First));
        Assert.Equal(
            FeatureLevel.First,
            HelloCodec.LevelOf(PayloadOf(writer => HelloCodec.Write(writer, Today, FeatureLevel.First)))
        );
        Assert.Equal(FeatureLevel.Known, HelloCodec.LevelOf(PayloadOf(writer => HelloCodec.Write(writer, Today))));
        Assert.Equal(
            FeatureLevel.Known,
            HelloCodec.LevelOf(PayloadOf(writer => HelloCodec.WriteRefusal(writer, "No.")))
        );
    }

    [Fact]
    public void The_refusal_of_a_member_of_the_first_level_is_read()
    {
        var refusal = PayloadOf(writer => WriteRefusalOfFirstLevel(writer, "The peer speaks version 4."));
        Assert.Equal(FeatureLevel.First, HelloCodec.LevelOf(refusal));
        Assert.Equal((null, "The peer speaks version 4."), HelloCodec.Read(refusal));
    }

    /// <summary>A refusal as members wrote it that know version 3 alone.</summary>
    internal static void WriteRefusalOfFirstLevel(ByteWriter writer, string reason)
    {
        var start = FrameCodec.Begin(writer);
        writer.Raw("ORDO\u0003\u0002"u8);
        writer.Text(reason);
        FrameCodec.End(writer, start);
    }

    private static (Hello? Hello, string? Refusal) Sent(Hello hello, int toLevel = FeatureLevel.Known) =>
        HelloCodec.Read(PayloadOf(writer => HelloCodec.Write(writer, hello, toLevel)));

    private static byte[] PayloadOf(Action<ByteWriter> write)
    {
        var writer = new ByteWriter();
        write(writer);
        var received = new System.Buffers.ReadOnlySequence<byte>(writer.ToArray());
        Assert.Equal(FrameRead.Frame, FrameCodec.TryRead(ref received, out var payload));
        return payload;
    }
}
