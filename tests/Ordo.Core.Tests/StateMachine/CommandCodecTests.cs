using FsCheck.Fluent;
using Ordo.Primitives;

namespace Ordo.StateMachine.Tests;

public sealed class CommandCodecTests
{
    [Fact]
    public void Every_command_round_trips() =>
        Prop.ForAll(CommandGenerators.EnvelopeGenerator.ToArbitrary(), envelope =>
                CommandCodec.TryRead(Encode(envelope), out var decoded) && HaveSameTypeAndEncoding(decoded, envelope)
            )
            .CheckWithTestSeed();

    [Fact]
    public void Rejects_a_truncated_command_or_trailing_bytes() =>
        Prop.ForAll(CommandGenerators.EnvelopeGenerator.ToArbitrary(), envelope =>
            {
                var bytes = Encode(envelope);
                var decodablePrefixes = Enumerable
                    .Range(0, bytes.Length)
                    .Count(length => CommandCodec.TryRead(bytes.AsSpan(0, length), out _));
                return decodablePrefixes == 0 && !CommandCodec.TryRead([.. bytes, 0], out _);
            })
            .CheckWithTestSeed();

    [Fact]
    public void Corrupted_bytes_are_rejected_or_round_trip()
    {
        var seed = (ulong)TestSeed.Get();
        var random = new SeededRandom(seed);
        for (var round = 0; round < 20_000; round++)
        {
            var bytes = CommandGenerators.CorruptBytes(random, Encode(CommandGenerators.NextEnvelope(random)));
            if (CommandCodec.TryRead(bytes, out var decoded))
            {
                Assert.True(
                    CommandCodec.TryRead(Encode(decoded), out var roundTripped)
                        && HaveSameTypeAndEncoding(roundTripped, decoded),
                    $"seed {seed}, round {round}: {decoded}"
                );
            }
        }
    }

    [Fact]
    public void Encoding_matches_the_documented_format()
    {
        AssertEncodesToHexAndDecodesBack(
            "01" + "02" + "03" + "E807" + "00" + "01" + "0161" + "05" + "01" + "016B",
            new NextIdsCommand("a", 5, true, "k")
        );
        AssertEncodesToHexAndDecodesBack(
            "01" + "02" + "03" + "E807" + "00" + "01" + "0161" + "01" + "00" + "00",
            new NextIdsCommand("a", 1, false)
        );
        AssertEncodesToHexAndDecodesBack(
            "01" + "02" + "03" + "E807" + "00" + "02" + "0161" + "0A" + "02" + "E807",
            new CreateSequenceCommand("a", 10, 2, 1000)
        );
        AssertEncodesToHexAndDecodesBack(
            "01" + "02" + "03" + "E807" + "00" + "02" + "0161" + "00" + "01" + "00",
            new CreateSequenceCommand("a", 0)
        );
        AssertEncodesToHexAndDecodesBack(
            "01" + "02" + "03" + "E807" + "00" + "03" + "0161",
            new RemoveSequenceCommand("a")
        );
        AssertEncodesToHexAndDecodesBack(
            "01" + "02" + "03" + "E807" + "00" + "04" + "0161" + "E807",
            new SetKeyRetentionCommand("a", 1000)
        );
        AssertEncodesToHexAndDecodesBack("01" + "02" + "03" + "E807" + "00" + "10", new OpenSessionCommand());
        AssertEncodesToHexAndDecodesBack(
            "01" + "02" + "03" + "E807" + "01070605" + "11" + "07",
            new CloseSessionCommand(7),
            new SessionRequestId(7, 6, 5)
        );
    }

    [Fact]
    public void Level_2_encoding_matches_the_documented_format()
    {
        AssertEncodesToHexAndDecodesBack(
            "01" + "02" + "03" + "E807" + "00" + "20" + "02",
            new RaiseFeatureLevelCommand(2)
        );
        AssertTopicCommandEncoding(
            "30" + "0161" + "01" + "016B" + "02" + "0174" + "03010203" + "00" + "00",
            new PublishCommand(
                "a",
                [new MessageContent(new byte[] { 1, 2, 3 }, "t"), new MessageContent(default)],
                true,
                "k"
            )
        );
        AssertTopicCommandEncoding(
            "31" + "0161" + "01" + "05" + "E807" + "00" + "01",
            new SetTopicCommand("a", new TopicRetention(5, 1000, RequireCheckpoint: true), IsUpdate: true)
        );
        AssertTopicCommandEncoding("32" + "0161", new RemoveTopicCommand("a"));
        AssertTopicCommandEncoding(
            "33" + "0161" + "0172" + "07" + "00" + "09",
            new SetConsumerOffsetCommand("a", "r", 7, TopicId: 9)
        );
        AssertTopicCommandEncoding("34" + "0161" + "07" + "00", new SkipMessageCommand("a", 7));
        AssertTopicCommandEncoding(
            "35" + "0161" + "0900000000000000" + "01" + "020506",
            new CheckpointPartCommand("a", 9, 1, new byte[] { 5, 6 })
        );
        AssertTopicCommandEncoding(
            "36" + "0161" + "0900000000000000" + "02" + "07" + "05",
            new SealCheckpointCommand("a", 9, 2, 7, TopicId: 5)
        );
    }

    [Theory]
    [InlineData(PrincipalKind.System, 0, "00")]
    [InlineData(PrincipalKind.Anonymous, 0, "04")]
    [InlineData(PrincipalKind.Token, 9, "0809")]
    [InlineData(PrincipalKind.Certificate, 9, "0C09")]
    public void Principal_encoding_matches_the_documented_format(PrincipalKind kind, ulong id, string hex)
    {
        var origin = new Origin(new MemberId(1), 2, 3);
        var command = new SetQuotasCommand(new Quotas(5, 6), OnlyIfLower: true);
        var envelope = new CommandEnvelope(origin, 0, null, command, Principal: new Principal(kind, id));
        Assert.Equal("01020300" + hex + "60050601", Convert.ToHexString(Encode(envelope)));
    }

    [Fact]
    public void Front_end_and_state_machine_authorize_the_same_name() =>
        Prop.ForAll(CommandGenerators.EnvelopeGenerator.ToArbitrary(), envelope =>
                EncodedCommand.TryRead(Encode(envelope), out var encoded)
                && System.Text.Encoding.ASCII.GetString(encoded.SequenceOrTopicName)
                    == CommandPermissions.GetRequiredPermissionAndTarget(envelope.Command).Name
            )
            .CheckWithTestSeed();

    [Fact]
    public void Encode_rejects_out_of_range_values()
    {
        var origin = new Origin(new MemberId(1), 1, 1);
        var next = new NextIdsCommand("a");
        AssertEncodeThrows(new Origin(MemberId.None, 1, 1), 0, null, next);
        AssertEncodeThrows(new Origin(new MemberId(256), 1, 1), 0, null, next);
        AssertEncodeThrows(new Origin(new MemberId(1), 0, 1), 0, null, next);
        AssertEncodeThrows(new Origin(new MemberId(1), 1, 0), 0, null, next);
        AssertEncodeThrows(origin, -1, null, next);
        AssertEncodeThrows(origin, CommandCodec.MaxUnixTimeMs + 1, null, next);
        AssertEncodeThrows(origin, 0, new SessionRequestId(0, 1, 1), next);
        AssertEncodeThrows(origin, 0, new SessionRequestId(1, 1, 0), next);
        AssertEncodeThrows(origin, 0, new SessionRequestId(1, 1, 2), next);
        AssertEncodeThrows(origin, 0, null, next with { Name = "no spaces" });
        AssertEncodeThrows(origin, 0, null, next with { Count = 0 });
        AssertEncodeThrows(origin, 0, null, next with { IdempotencyKey = "" });
        AssertEncodeThrows(origin, 0, null, new CreateSequenceCommand("a", IdempotencyKeyRetentionMs: 0));
        AssertEncodeThrows(origin, 0, null, new SetKeyRetentionCommand("a", 999));
        AssertEncodeThrows(origin, 0, null, new CloseSessionCommand(0));
        AssertEncodeThrows(origin, 0, null, new RaiseFeatureLevelCommand(1));
        AssertEncodeThrows(origin, 0, null, new RaiseFeatureLevelCommand(FeatureLevel.MaxSupported + 1));
        AssertEncodeThrows(origin, 0, null, new PublishCommand("a", []));
        AssertEncodeThrows(
            origin,
            0,
            null,
            new PublishCommand("a", [new MessageContent(new byte[TopicRules.MaxMessageBytes + 1])])
        );
        AssertEncodeThrows(origin, 0, null, new PublishCommand("a", [new MessageContent(new byte[1], "text\n")]));
        AssertEncodeThrows(
            origin,
            0,
            null,
            new PublishCommand("a", [new MessageContent(new byte[600_000]), new MessageContent(new byte[600_000])])
        );
        AssertEncodeThrows(origin, 0, null, new SetTopicCommand("a", new TopicRetention(-1)));
        AssertEncodeThrows(origin, 0, null, new SetConsumerOffsetCommand("a", "r", -1));
        AssertEncodeThrows(origin, 0, null, new SetConsumerOffsetCommand("a", "", 1));
        AssertEncodeThrows(origin, 0, null, new SkipMessageCommand("a", 0));
        AssertEncodeThrows(origin, 0, null, new CheckpointPartCommand("a", 1, -1, default));
        AssertEncodeThrows(
            origin,
            0,
            null,
            new CheckpointPartCommand("a", 1, 0, new byte[TopicRules.MaxCheckpointPartBytes + 1])
        );
        AssertEncodeThrows(origin, 0, null, new SealCheckpointCommand("a", 1, -1, 1));
        AssertEncodeThrows(origin, 0, null, new SealCheckpointCommand("a", 1, 1, 0));
    }

    [Theory]
    [InlineData("00020300" + "00" + "10")] // member 0
    [InlineData("80020203" + "00" + "00" + "10")] // member 256
    [InlineData("01000300" + "00" + "10")] // boot 0
    [InlineData("01020000" + "00" + "10")] // number 0
    [InlineData("010203FFFFFFFFFFFFFFFFFF01" + "00" + "10")] // time outside
    [InlineData("01020300" + "1009" + "10")] // a flag that is none
    [InlineData("01020300" + "01000101" + "10")] // session 0
    [InlineData("01020300" + "01010102" + "10")] // lowest awaited above the number
    [InlineData("01020300" + "00" + "00")] // kind 0
    [InlineData("01020300" + "00" + "12")] // unknown kind
    [InlineData("01020300" + "00" + "11" + "00")] // close session 0
    [InlineData("01020300" + "00" + "01" + "00" + "01" + "00" + "00")] // no name
    [InlineData("01020300" + "00" + "01" + "0120" + "01" + "00" + "00")] // a space as name
    [InlineData("01020300" + "00" + "01" + "01C3" + "01" + "00" + "00")] // not ASCII
    [InlineData("01020300" + "00" + "01" + "0161" + "00" + "00" + "00")] // count 0
    [InlineData("01020300" + "00" + "01" + "0161" + "A18D06" + "00" + "00")] // count 100 001
    [InlineData("01020300" + "00" + "01" + "0161" + "01" + "02" + "00")] // create neither 0 nor 1
    [InlineData("01020300" + "00" + "01" + "0161" + "01" + "00" + "0120")] // a space as key
    [InlineData("01020300" + "00" + "02" + "0161" + "FFFFFFFFFFFFFFFFFF01" + "01" + "00")] // start above 2^63 - 1
    [InlineData("01020300" + "00" + "02" + "0161" + "00" + "00" + "00")] // step 0
    [InlineData("01020300" + "00" + "02" + "0161" + "00" + "8194EBDC03" + "00")] // step 1 000 000 001
    [InlineData("01020300" + "00" + "02" + "0161" + "00" + "01" + "01")] // keys kept 1 ms
    [InlineData("01020300" + "00" + "04" + "0161" + "00")] // keys kept 0 ms
    [InlineData("01020300" + "00" + "20" + "01")] // the first level
    [InlineData("01020300" + "00" + "20" + "06")] // a level that nobody knows
    [InlineData("01020300" + "00" + "32" + "0161")] // a topic's command without what its member added
    [InlineData("01020300" + "0200" + "10")] // a session's command with it
    [InlineData("01020300" + "0200" + "37" + "0161")] // an unknown kind
    [InlineData("01020300" + "0200" + "30" + "0161" + "01" + "00" + "00")] // no message
    [InlineData("01020300" + "0200" + "30" + "0161" + "01" + "00" + "02" + "00" + "00")] // one message of two
    [InlineData("01020300" + "0200" + "30" + "0161" + "01" + "00" + "01" + "010A" + "00")] // a new line as type
    [InlineData("01020300" + "0200" + "33" + "0161" + "00" + "01" + "00")] // a reader without a name
    [InlineData("01020300" + "0200" + "34" + "0161" + "00")] // offset 0
    public void Rejects_malformed_bytes(string hex) =>
        Assert.False(CommandCodec.TryRead(Convert.FromHexString(hex), out _));

    [Fact]
    public void Rejects_a_command_longer_than_the_limit() =>
        Assert.False(CommandCodec.TryRead(new byte[CommandCodec.MaxCommandBytes + 1], out _));

    private static void AssertEncodeThrows(
        Origin origin,
        long timeMs,
        SessionRequestId? sessionRequestId,
        Command command
    ) =>
        Assert.Throws<ArgumentException>(() =>
            CommandCodec.Encode(new ByteWriter(), origin, timeMs, sessionRequestId, command)
        );

    private static void AssertEncodesToHexAndDecodesBack(
        string hex,
        Command command,
        SessionRequestId? sessionRequestId = null
    )
    {
        var envelope = new CommandEnvelope(new Origin(new MemberId(1), 2, 3), 1000, sessionRequestId, command);
        Assert.Equal(hex, Convert.ToHexString(Encode(envelope)));
        AssertDecodes(hex, command, sessionRequestId);
    }

    private static void AssertTopicCommandEncoding(string hex, Command command)
    {
        var envelope = new CommandEnvelope(new Origin(new MemberId(1), 2, 3), 1000, null, command, WallClockMs: 2000);
        var bytes = Encode(envelope);
        Assert.Equal("01" + "02" + "03" + "E807" + "02" + "D00F" + hex, Convert.ToHexString(bytes));
        Assert.True(CommandCodec.TryRead(bytes, out var decoded) && HaveSameTypeAndEncoding(decoded, envelope));
    }

    private static void AssertDecodes(string hex, Command command, SessionRequestId? sessionRequestId = null)
    {
        Assert.True(CommandCodec.TryRead(Convert.FromHexString(hex), out var decoded));
        Assert.Equal(new CommandEnvelope(new Origin(new MemberId(1), 2, 3), 1000, sessionRequestId, command), decoded);
    }

    /// <summary>Compares the bytes, since some commands hold lists.</summary>
    private static bool HaveSameTypeAndEncoding(CommandEnvelope left, CommandEnvelope right) =>
        left.Command.GetType() == right.Command.GetType() && Encode(left).AsSpan().SequenceEqual(Encode(right));

    private static byte[] Encode(CommandEnvelope envelope)
    {
        var writer = new ByteWriter();
        CommandCodec.Encode(
            writer,
            envelope.Origin,
            envelope.ClusterTimeMs,
            envelope.SessionRequestId,
            envelope.Command,
            envelope.WallClockMs,
            envelope.Principal
        );
        return writer.ToArray();
    }
}
