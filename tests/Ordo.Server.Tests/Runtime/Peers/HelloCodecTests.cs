using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Replication.Wire;
using Ordo.Server.Runtime;

namespace Ordo.Server.Tests.Runtime;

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
            Origin = new ClusterOrigin(1_800_000_000_000, IsBootstrapped: true, Guid.NewGuid()),
            MayBootstrap = true,
            FoundCluster = Guid.NewGuid(),
            IsListening = true,
            HasLeader = true,
            IsLogEmpty = true,
            NameHash = Guid.NewGuid(),
        };
        Assert.Equal((hello, null), Sent(hello with { IsAuthenticated = true, IsResponse = true }));
    }

    [Fact]
    public void That_a_directory_is_damaged_is_told_to_those_who_can_let_it_go()
    {
        var damaged = Today with { IsDamaged = true };
        Assert.Equal((damaged, null), Sent(damaged));
    }

    [Theory]
    [InlineData(HelloCodec.Version - 1)]
    [InlineData(HelloCodec.Version + 1)]
    public void A_handshake_of_another_version_is_rejected_with_both_versions(byte version)
    {
        var payload = PayloadOf(writer => HelloCodec.Write(writer, Today));
        payload["ORDO".Length] = version;

        var (hello, error) = HelloCodec.Read(payload);

        Assert.Null(hello);
        Assert.Matches($"version {version} .* version {HelloCodec.Version}", error);
    }

    private static (Hello? Hello, string? Refusal) Sent(Hello hello) =>
        HelloCodec.Read(PayloadOf(writer => HelloCodec.Write(writer, hello)));

    private static byte[] PayloadOf(Action<ByteWriter> write)
    {
        var writer = new ByteWriter();
        write(writer);
        var received = new System.Buffers.ReadOnlySequence<byte>(writer.ToArray());
        Assert.Equal(FrameRead.Frame, FrameCodec.TryRead(ref received, out var payload));
        return payload;
    }
}
