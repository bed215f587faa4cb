using FsCheck.Fluent;
using Ordo.Primitives;

namespace Ordo.StateMachine.Tests;

public sealed class CommandCodecTests
{
    [Fact]
    public void Every_command_reads_back_as_it_was_written() =>
        Prop.ForAll(Generators.Envelopes.ToArbitrary(), envelope =>
                CommandCodec.TryRead(Bytes(envelope), out var read) && IsSame(read, envelope)
            )
            .CheckWithTestSeed();

    [Fact]
    public void A_command_cut_short_or_with_something_behind_it_is_refused() =>
        Prop.ForAll(Generators.Envelopes.ToArbitrary(), envelope =>
            {
                var bytes = Bytes(envelope);
                var cuts = Enumerable
                    .Range(0, bytes.Length)
                    .Count(length => CommandCodec.TryRead(bytes.AsSpan(0, length), out _));
                return cuts == 0 && !CommandCodec.TryRead([.. bytes, 0], out _);
            })
            .CheckWithTestSeed();

    [Fact]
    public void Any_bytes_are_read_or_refused_and_what_is_read_can_be_written_again()
    {
        var seed = (ulong)TestSeed.Get();
        var random = new SeededRandom(seed);
        for (var round = 0; round < 20_000; round++)
        {
            var bytes = Generators.Damaged(random, Bytes(Generators.Envelope(random)));
            if (CommandCodec.TryRead(bytes, out var read))
            {
                Assert.True(
                    CommandCodec.TryRead(Bytes(read), out var again) && IsSame(again, read),
                    $"seed {seed}, round {round}: {read}"
                );
            }
        }
    }

    [Fact]
    public void The_bytes_are_those_of_the_format_document()
    {
        AssertBytes(
            "01" + "02" + "03" + "E807" + "00" + "01" + "0161" + "05" + "01" + "016B",
            new NextCommand("a", 5, true, "k")
        );
        AssertBytes(
            "01" + "02" + "03" + "E807" + "00" + "01" + "0161" + "01" + "00" + "00",
            new NextCommand("a", 1, false)
        );
        AssertBytes(
            "01" + "02" + "03" + "E807" + "00" + "02" + "0161" + "0A" + "02" + "E807",
            new CreateSequenceCommand("a", 10, 2, 1000)
        );
        AssertBytes(
            "01" + "02" + "03" + "E807" + "00" + "02" + "0161" + "00" + "01" + "00",
            new CreateSequenceCommand("a", 0)
        );
        AssertBytes("01" + "02" + "03" + "E807" + "00" + "03" + "0161", new RemoveSequenceCommand("a"));
        AssertBytes("01" + "02" + "03" + "E807" + "00" + "04" + "0161" + "E807", new SetKeyRetentionCommand("a", 1000));
        AssertBytes("01" + "02" + "03" + "E807" + "00" + "10", new OpenSessionCommand());
        AssertBytes(
            "01" + "02" + "03" + "E807" + "01070605" + "11" + "07",
            new CloseSessionCommand(7),
            new SessionPlace(7, 6, 5)
        );
    }

    [Fact]
    public void The_bytes_of_commands_of_the_second_level_are_those_of_the_format_document()
    {
        AssertBytes("01" + "02" + "03" + "E807" + "00" + "20" + "02", new RaiseLevelCommand(2));
        AssertTopicBytes(
            "30" + "0161" + "01" + "016B" + "02" + "0174" + "03010203" + "00" + "00",
            new PublishCommand(
                "a",
                [new MessageContent(new byte[] { 1, 2, 3 }, "t"), new MessageContent(default)],
                true,
                "k"
            )
        );
        AssertTopicBytes(
            "31" + "0161" + "01" + "05" + "E807" + "00" + "01",
            new SetTopicCommand("a", new TopicLimits(5, 1000, OnlyCovered: true), Change: true)
        );
        AssertTopicBytes("32" + "0161", new RemoveTopicCommand("a"));
        AssertTopicBytes("33" + "0161" + "0172" + "07" + "00" + "09", new MoveReaderCommand("a", "r", 7, Id: 9));
        AssertTopicBytes("34" + "0161" + "07" + "00", new SkipMessageCommand("a", 7));
        AssertTopicBytes(
            "35" + "0161" + "0900000000000000" + "01" + "020506",
            new CheckpointPartCommand("a", 9, 1, new byte[] { 5, 6 })
        );
        AssertTopicBytes(
            "36" + "0161" + "0900000000000000" + "02" + "07" + "05",
            new SealCheckpointCommand("a", 9, 2, 7, Id: 5)
        );
    }

    [Theory]
    [InlineData(PrincipalKind.System, 0, "00")]
    [InlineData(PrincipalKind.Anonymous, 0, "04")]
    [InlineData(PrincipalKind.Token, 9, "0809")]
    [InlineData(PrincipalKind.Certificate, 9, "0C09")]
    public void The_bytes_of_a_principal_are_those_of_the_format_document(PrincipalKind kind, ulong id, string hex)
    {
        var origin = new Origin(new MemberId(1), 2, 3);
        var command = new SetQuotasCommand(new Quotas(5, 6), OnlyLower: true);
        var envelope = new CommandEnvelope(origin, 0, null, command, Principal: new Principal(kind, id));
        Assert.Equal("01020300" + hex + "60050601", Convert.ToHexString(Bytes(envelope)));
    }

    [Fact]
    public void The_front_end_and_the_state_machine_check_permissions_on_the_same_name() =>
        Prop.ForAll(Generators.Envelopes.ToArbitrary(), envelope =>
                CommandView.TryRead(Bytes(envelope), out var view)
                && System.Text.Encoding.ASCII.GetString(view.TargetName) == Permissions.Of(envelope.Command).Name
            )
            .CheckWithTestSeed();

    [Fact]
    public void What_is_outside_its_limits_is_not_written()
    {
        var origin = new Origin(new MemberId(1), 1, 1);
        var next = new NextCommand("a");
        Refused(new Origin(MemberId.None, 1, 1), 0, null, next);
        Refused(new Origin(new MemberId(256), 1, 1), 0, null, next);
        Refused(new Origin(new MemberId(1), 0, 1), 0, null, next);
        Refused(new Origin(new MemberId(1), 1, 0), 0, null, next);
        Refused(origin, -1, null, next);
        Refused(origin, CommandCodec.MaxTimeMs + 1, null, next);
        Refused(origin, 0, new SessionPlace(0, 1, 1), next);
        Refused(origin, 0, new SessionPlace(1, 1, 0), next);
        Refused(origin, 0, new SessionPlace(1, 1, 2), next);
        Refused(origin, 0, null, next with { Name = "no spaces" });
        Refused(origin, 0, null, next with { Count = 0 });
        Refused(origin, 0, null, next with { Key = "" });
        Refused(origin, 0, null, new CreateSequenceCommand("a", KeyRetentionMs: 0));
        Refused(origin, 0, null, new SetKeyRetentionCommand("a", 999));
        Refused(origin, 0, null, new CloseSessionCommand(0));
        Refused(origin, 0, null, new RaiseLevelCommand(1));
        Refused(origin, 0, null, new RaiseLevelCommand(FeatureLevel.Known + 1));
        Refused(origin, 0, null, new PublishCommand("a", []));
        Refused(
            origin,
            0,
            null,
            new PublishCommand("a", [new MessageContent(new byte[TopicRules.MaxMessageBytes + 1])])
        );
        Refused(origin, 0, null, new PublishCommand("a", [new MessageContent(new byte[1], "text\n")]));
        Refused(
            origin,
            0,
            null,
            new PublishCommand("a", [new MessageContent(new byte[600_000]), new MessageContent(new byte[600_000])])
        );
        Refused(origin, 0, null, new SetTopicCommand("a", new TopicLimits(-1)));
        Refused(origin, 0, null, new MoveReaderCommand("a", "r", -1));
        Refused(origin, 0, null, new MoveReaderCommand("a", "", 1));
        Refused(origin, 0, null, new SkipMessageCommand("a", 0));
        Refused(origin, 0, null, new CheckpointPartCommand("a", 1, -1, default));
        Refused(origin, 0, null, new CheckpointPartCommand("a", 1, 0, new byte[TopicRules.MaxPartBytes + 1]));
        Refused(origin, 0, null, new SealCheckpointCommand("a", 1, -1, 1));
        Refused(origin, 0, null, new SealCheckpointCommand("a", 1, 1, 0));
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
    public void What_is_malformed_is_refused(string hex) =>
        Assert.False(CommandCodec.TryRead(Convert.FromHexString(hex), out _));

    [Fact]
    public void A_command_longer_than_the_limit_is_refused() =>
        Assert.False(CommandCodec.TryRead(new byte[CommandCodec.MaxBytes + 1], out _));

    private static void Refused(Origin origin, long timeMs, SessionPlace? session, Command command) =>
        Assert.Throws<ArgumentException>(() => CommandCodec.Encode(new ByteWriter(), origin, timeMs, session, command));

    private static void AssertBytes(string hex, Command command, SessionPlace? session = null)
    {
        var envelope = new CommandEnvelope(new Origin(new MemberId(1), 2, 3), 1000, session, command);
        Assert.Equal(hex, Convert.ToHexString(Bytes(envelope)));
        AssertRead(hex, command, session);
    }

    private static void AssertTopicBytes(string hex, Command command)
    {
        var envelope = new CommandEnvelope(new Origin(new MemberId(1), 2, 3), 1000, null, command, ClockMs: 2000);
        var bytes = Bytes(envelope);
        Assert.Equal("01" + "02" + "03" + "E807" + "02" + "D00F" + hex, Convert.ToHexString(bytes));
        Assert.True(CommandCodec.TryRead(bytes, out var read) && IsSame(read, envelope));
    }

    private static void AssertRead(string hex, Command command, SessionPlace? session = null)
    {
        Assert.True(CommandCodec.TryRead(Convert.FromHexString(hex), out var read));
        Assert.Equal(new CommandEnvelope(new Origin(new MemberId(1), 2, 3), 1000, session, command), read);
    }

    /// <summary>Compares the bytes, since some commands hold lists.</summary>
    private static bool IsSame(CommandEnvelope one, CommandEnvelope other) =>
        one.Command.GetType() == other.Command.GetType() && Bytes(one).AsSpan().SequenceEqual(Bytes(other));

    private static byte[] Bytes(CommandEnvelope envelope)
    {
        var writer = new ByteWriter();
        CommandCodec.Encode(
            writer,
            envelope.Origin,
            envelope.TimeMs,
            envelope.Session,
            envelope.Command,
            envelope.ClockMs,
            envelope.Principal
        );
        return writer.ToArray();
    }
}
