using Ordo.Primitives;

namespace Ordo.StateMachine.Tests;

public sealed class CommandCodecTests
{
    /// <summary>The first 16 bytes of the SHA-256 hash of the key "k".</summary>
    private const string KeyDigestHex = "8254C329A92850F6D539DD376F4816EE";
    private const string KeyHex = "016B" + KeyDigestHex;

    [Fact]
    public void Every_command_round_trips()
    {
        var samples = CommandSamples.Create();
        Assert.Empty(OrdoModules.Default.Commands.Except(samples.Select(sample => sample.Command.GetDefinition())));
        Assert.All(samples, sample =>
            Assert.True(
                CommandCodec.TryRead(Encode(sample), out var decoded) && HaveSameTypeAndEncoding(decoded, sample)
            )
        );
    }

    [Fact]
    public void Rejects_a_truncated_command_or_trailing_bytes() =>
        Assert.All(CommandSamples.Create().Select(Encode), bytes =>
        {
            Assert.DoesNotContain(Enumerable.Range(0, bytes.Length), length =>
                CommandCodec.TryRead(bytes.AsSpan(0, length), out _)
            );
            Assert.False(CommandCodec.TryRead([.. bytes, 0], out _));
        });

    [Fact]
    public void Corrupted_bytes_are_rejected_or_round_trip()
    {
        var seed = (ulong)TestSeed.Get();
        var random = new SeededRandom(seed);
        var kinds = CommandSamples.Create().GroupBy(sample => sample.Command.GetDefinition()).ToList();
        for (var round = 0; round < 20_000; round++)
        {
            var samples = kinds[round % kinds.Count];
            var bytes = RandomDamage.CorruptBytes(random, Encode(samples.ElementAt(random.Next(samples.Count()))));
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
            "01" + "02" + "03" + "E807" + "00" + "00" + "01" + "0161" + "01" + "05" + "01" + KeyHex,
            new NextIdsCommand("a", 5, true, "k")
        );
        AssertEncodesToHexAndDecodesBack(
            "01" + "02" + "03" + "E807" + "00" + "00" + "01" + "0161" + "01" + "01" + "00" + "00",
            new NextIdsCommand("a", 1, false)
        );
        AssertEncodingAfterHeader(
            "01" + "0161" + "02" + "0101" + KeyHex + "0101" + KeyHex,
            NextGroupTests.ForKeys("a", "k", "k")
        );
        AssertEncodesToHexAndDecodesBack(
            "01" + "02" + "03" + "E807" + "00" + "00" + "02" + "0161" + "0A" + "02" + "E807",
            new CreateSequenceCommand("a", 10, 2, 1000)
        );
        AssertEncodesToHexAndDecodesBack(
            "01" + "02" + "03" + "E807" + "00" + "00" + "02" + "0161" + "00" + "01" + "00",
            new CreateSequenceCommand("a", 0)
        );
        AssertEncodesToHexAndDecodesBack(
            "01" + "02" + "03" + "E807" + "00" + "00" + "03" + "0161" + "00",
            new DeleteSequenceCommand("a")
        );
        AssertEncodesToHexAndDecodesBack(
            "01" + "02" + "03" + "E807" + "00" + "00" + "04" + "0161" + "E807",
            new SetKeyRetentionCommand("a", 1000)
        );
        AssertEncodesToHexAndDecodesBack(
            "01" + "02" + "03" + "E807" + "00" + "00" + "10" + "00",
            new CreateSessionCommand()
        );
        AssertEncodesToHexAndDecodesBack(
            "01" + "02" + "03" + "E807" + "00" + "0107060509" + "11" + "00" + "07",
            new DeleteSessionCommand(7),
            new SessionRequestId(7, 6, 5, 9)
        );
    }

    [Fact]
    public void Topic_command_encoding_matches_the_documented_format()
    {
        AssertEncodesToHexAndDecodesBack(
            "01" + "02" + "03" + "E807" + "00" + "00" + "20" + "00" + "01",
            new RaiseFeatureLevelCommand(1)
        );
        AssertEncodingAfterHeader(
            "30" + "0161" + "07" + "01" + KeyHex + "02" + "0174" + "0401680176" + "03010203" + "000000",
            new PublishCommand(
                "a",
                [
                    new MessageContent(new byte[] { 1, 2, 3 }, "t", new Dictionary<string, string> { ["h"] = "v" }),
                    new MessageContent(default),
                ],
                true,
                "k",
                ExpectedOffset: 7
            )
        );
        AssertEncodingAfterHeader(
            "31" + "0161" + "05" + "E807" + "00" + "00",
            new CreateTopicCommand("a", new TopicRetention(5, 1000))
        );
        AssertEncodingAfterHeader(
            "38" + "0161" + "0105" + "00" + "00" + "01E807",
            new UpdateRetentionCommand("a", MaxMessages: 5, KeyRetentionMs: 1000)
        );
        AssertEncodingAfterHeader(
            "40" + "00" + "0161" + "00" + "01" + "020162" + "14",
            new CreateUserCommand("a", default, [new(Permission.Write, "b")], QuotaPercent: 20)
        );
        AssertEncodingAfterHeader("41" + "00" + "0161" + "00" + "00" + "00" + "000000", new UpdateUserCommand("a"));
        AssertEncodingAfterHeader("42" + "00" + "0161", new DeleteUserCommand("a"));
        AssertEncodingAfterHeader("32" + "0161", new DeleteTopicCommand("a"));
        AssertEncodingAfterHeader("37" + "0161" + "07" + "00", new TrimTopicCommand("a", 7));
    }

    [Fact]
    public void Consumer_command_encoding_matches_the_documented_format()
    {
        const string names = "0161" + "0172";
        AssertEncodingAfterHeader(
            "39" + names + "01" + "090E",
            new CreateConsumerCommand("a", "r", new TopicStart.At(new(9, 7)))
        );
        AssertEncodingAfterHeader(
            "39" + names + "02" + "0E",
            new CreateConsumerCommand("a", "r", new TopicStart.Last(7))
        );
        AssertEncodingAfterHeader(
            "3A" + names + "03" + "0E",
            new MoveConsumerCommand("a", "r", new TopicStart.Since(7))
        );
        AssertEncodingAfterHeader("3B" + names, new DeleteConsumerCommand("a", "r"));
        AssertEncodingAfterHeader("3C" + names + "010E", new ReplayDeadLettersCommand("a", "r", 7));
        AssertEncodingAfterHeader("3D" + names + "090E", new AcknowledgeCommand("a", "r", new(9, 7)));
        AssertEncodingAfterHeader(
            "3E" + names + "090E" + "020165",
            new RecordAttemptsCommand("a", "r", new(9, 7), new(2, "e"))
        );
        AssertEncodingAfterHeader(
            "3F" + names + "090E" + "020165" + "0164",
            new DeadLetterCommand("a", "r", new(9, 7), new(2, "e"), "d")
        );
    }

    [Theory]
    [InlineData(PrincipalKind.System, 0, "00")]
    [InlineData(PrincipalKind.Anonymous, 0, "02")]
    [InlineData(PrincipalKind.Token, 9, "0409")]
    [InlineData(PrincipalKind.Certificate, 9, "0609")]
    public void Principal_encoding_matches_the_documented_format(PrincipalKind kind, ulong id, string hex)
    {
        var origin = new Origin(new MemberId(1), 2, 3);
        var command = new SetBudgetsCommand(5, 6, OnlyIfLower: true);
        var envelope = new CommandEnvelope(origin, 0, null, command, Principal: new Principal(kind, id));
        Assert.Equal("0102030000" + hex + "6000050601", Convert.ToHexString(Encode(envelope)));
    }

    [Fact]
    public void Only_a_conditional_update_of_a_user_needs_the_second_level()
    {
        var update = new UpdateUserCommand("a", QuotaPercent: 1);
        Assert.Equal(FeatureLevel.Initial, update.RequiredFeatureLevel);
        Assert.Equal(FeatureLevel.Second, (update with { ExpectedRules = [] }).RequiredFeatureLevel);
    }

    [Fact]
    public void Lease_and_lock_command_encoding_matches_the_documented_format()
    {
        AssertEncodingAfterHeader("7000" + "D00F" + "00", new CreateLeaseCommand(1000));
        AssertEncodingAfterHeader("7100" + "02" + "0708", new RenewLeasesCommand([7, 8]));
        AssertEncodingAfterHeader(
            "7200" + "07" + "20" + new string('0', 64) + "D00F" + "09",
            new ResumeLeaseCommand(7, new byte[32], 1000, PreviousConnectionId: 9)
        );
        AssertEncodingAfterHeader("7300" + "07" + "00", new DeleteLeaseCommand(7));
        AssertEncodingAfterHeader("7300" + "07" + "010902", new DeleteLeaseCommand(7, new ConnectionWrite(9, 2)));
        AssertEncodingAfterHeader("7400" + "07", new RevokeLeaseCommand(7));
        AssertEncodingAfterHeader("7500" + "07" + "09", new ExpireLeaseCommand(7, 9));
        AssertEncodingAfterHeader(
            "7600" + "808080808080808040" + "D00F" + "20" + new string('0', 64),
            new GrantLeaseWithIdCommand(LeaseRules.MinRandomId, 1000, new byte[32])
        );
        AssertEncodingAfterHeader(
            "80" + "0161" + "07" + "01" + "02" + "0176" + "0A",
            new AcquireLockCommand("a", 7, true, 2, "v", HoldAtLeastMs: 5)
        );
        AssertEncodingAfterHeader("81" + "0161" + "07", new ReleaseLockCommand("a", 7));
        AssertEncodingAfterHeader("82" + "0161" + "07" + "09", new WithdrawLockClaimCommand("a", 7, 9));
        AssertEncodingAfterHeader("8300", new SweepLocksCommand());
        AssertEncodingAfterHeader("84" + "0161", new DeleteLockReservationsCommand("a"));
    }

    [Fact]
    public void Tree_command_encoding_matches_the_documented_format()
    {
        AssertEncodingAfterHeader("9100", new SweepTreeCommand());
        AssertEncodingAfterHeader(
            "9000" + "00" + "01" + "03753A68" + "01" + "0100007F" + "01" + "07" + "010902",
            new UpdateTreeCommand([], new AclIdentity(["u:h"], 0x7F000001, true), 7, new ConnectionWrite(9, 2))
        );

        AclEntry[] acl = [new(NodePermissions.Create, "s", "i")];
        const string aclHex = "01" + "08" + "0173" + "0169";
        AssertOperation("01" + "00" + "00" + "00" + "00" + "00", new CreateNode("/a", null));
        AssertOperation(
            "01" + "010109" + "03" + "01" + "0A" + "01" + aclHex,
            new CreateNode("/a", [9], NodeLifetime.Ttl, IsSequential: true, TtlMs: 5, acl)
        );
        AssertOperation("02" + "01", new DeleteNode("/a"));
        AssertOperation("03" + "0100" + "04", new SetNodeData("/a", [], 2));
        AssertOperation("04" + aclHex + "04", new SetNodeAcl("/a", acl, 2));
        AssertOperation("05" + "04", new CheckNode("/a", 2));

        static void AssertOperation(string hex, TreeOperation operation) =>
            AssertEncodingAfterHeader(
                "9000" + "01" + "022F61" + hex + "000000" + "0000",
                new UpdateTreeCommand([operation], AclIdentity.Anyone)
            );
    }

    [Fact]
    public void Tree_result_encoding_matches_the_documented_format()
    {
        var stat = new NodeStat(1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11);
        AssertResult(
            "010050" + "01" + "010206080A0C0E0812140B" + "18",
            CommandResult.Ok(new UpdatedTree([new(stat, 12)]))
        );
        AssertResult("700051" + "03", CommandResult.FromStatus(CommandStatus.NodeNotFound, new FailedTreeOperation(3)));

        static void AssertResult(string hex, CommandResult result)
        {
            var codec = new OrdoState().Registry.Results;
            var writer = new ByteWriter();
            codec.Write(writer, result);
            Assert.Equal(hex, Convert.ToHexString(writer.WrittenSpan));

            var reader = new ByteReader(writer.WrittenSpan);
            Assert.Equal(result, codec.Read(ref reader));
        }
    }

    [Fact]
    public void Fence_encoding_matches_the_documented_format() =>
        AssertEncodesToHexAndDecodesBack(
            "01" + "02" + "03" + "E807" + "00" + "11" + "07060509" + "0162" + "04" + "03" + "0161" + "00",
            new DeleteSequenceCommand("a") { Fence = new CommandFence("b", 4) },
            new SessionRequestId(7, 6, 5, 9)
        );

    [Fact]
    public void Batch_encoding_matches_the_documented_format()
    {
        const string releaseHex = "04000000" + "81" + "0161" + "07";
        var release = new ReleaseLockCommand("a", 7);
        var fenced = release with { Fence = new CommandFence("b", 4) };
        AssertEncodingAfterHeader(
            "2100" + "02" + "00" + "00" + releaseHex + "0107060509" + "01016204" + releaseHex,
            new BatchCommand([new(release), new(fenced, new SessionRequestId(7, 6, 5, 9))])
        );
    }

    [Fact]
    public void Front_end_and_state_machine_authorize_the_same_name() => Assert.All(CommandSamples.Create(), sample =>
        {
            Assert.True(EncodedCommand.TryRead(Encode(sample), OrdoModules.Default, out _, out var encoded));
            Assert.Equal(sample.Command.TargetName, System.Text.Encoding.ASCII.GetString(encoded.TargetName));
        });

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
        AssertEncodeThrows(origin, 0, null, new DeleteSessionCommand(0));
        AssertEncodeThrows(origin, 0, null, new RaiseFeatureLevelCommand(0));
        AssertEncodeThrows(origin, 0, null, new RaiseFeatureLevelCommand(256));
        AssertEncodeThrows(origin, 0, null, new PublishCommand("a", [new MessageContent(default)], ExpectedOffset: 0));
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
        AssertEncodeThrows(origin, 0, null, new CreateTopicCommand("a", new TopicRetention(-1)));
        AssertEncodeThrows(origin, 0, null, new UpdateRetentionCommand("a", KeyRetentionMs: 999));
        AssertEncodeThrows(origin, 0, null, new CreateConsumerCommand("a", "r", new TopicStart.Last(-1)));
        AssertEncodeThrows(origin, 0, null, new MoveConsumerCommand("a", "r", new TopicStart.At(new(0, -1))));
        AssertEncodeThrows(origin, 0, null, new AcknowledgeCommand("a", "r", AckId.ParseOrDefault("7")));
        AssertEncodeThrows(origin, 0, null, new DeadLetterCommand("a", "r", new(1, 1), new(1, ""), "a"));
        AssertEncodeThrows(origin, 0, null, new AcquireLockCommand("a", 1, HoldAtLeastMs: -1));
        AssertEncodeThrows(
            origin,
            0,
            null,
            new AcquireLockCommand("a", 1, HoldAtLeastMs: LockRules.MaxHoldAtLeastMs + 1)
        );
        AssertEncodeThrows(origin, 0, null, new CreateConsumerCommand("a", "", TopicStart.Oldest));
    }

    [Theory]
    [InlineData("0002030000" + "00" + "1000")] // member 0
    [InlineData("80020203" + "0000" + "00" + "1000")] // member 256
    [InlineData("0100030000" + "00" + "1000")] // incarnation 0
    [InlineData("0102000000" + "00" + "1000")] // command number 0
    [InlineData("010203FFFFFFFFFFFFFFFFFF0100" + "00" + "1000")] // time out of range
    [InlineData("0102030000" + "10" + "1000")] // unknown flag
    [InlineData("0102030000" + "08" + "0007" + "1000")] // a fence without a lock name
    [InlineData("0102030000" + "00" + "7000" + "D00F" + "0100")] // a password hash of one byte
    [InlineData("0102030000" + "00" + "7100" + "00")] // a renewal of no leases
    [InlineData("0102030000" + "00" + "80" + "0161" + "07" + "00" + "00" + "0000")] // a limit of 0 holders
    [InlineData("0102030000" + "01000101" + "1000")] // session 0
    [InlineData("0102030000" + "01010102" + "1000")] // lowest pending number above the request number
    [InlineData("0102030000" + "00" + "0000")] // command kind 0
    [InlineData("0102030000" + "00" + "1200")] // unknown kind
    [InlineData("0102030000" + "00" + "1100" + "00")] // close session 0
    [InlineData("0102030000" + "00" + "01" + "00" + "01" + "00" + "00")] // no name
    [InlineData("0102030000" + "00" + "01" + "0120" + "01" + "00" + "00")] // a space as name
    [InlineData("0102030000" + "00" + "01" + "01C3" + "01" + "00" + "00")] // not ASCII
    [InlineData("0102030000" + "00" + "01" + "0161" + "00" + "00" + "00")] // count 0
    [InlineData("0102030000" + "00" + "01" + "0161" + "A18D06" + "00" + "00")] // count 100,001
    [InlineData("0102030000" + "00" + "01" + "0161" + "01" + "02" + "00")] // a "create" flag that is neither 0 nor 1
    [InlineData("0102030000" + "00" + "01" + "0161" + "01" + "00" + "0120" + KeyDigestHex)] // a space as key
    [InlineData("0102030000" + "00" + "01" + "0161" + "01" + "00" + "016B")] // a key without its digest
    [InlineData("0102030000" + "00" + "02" + "0161" + "FFFFFFFFFFFFFFFFFF01" + "01" + "00")] // start above 2^63 - 1
    [InlineData("0102030000" + "00" + "02" + "0161" + "00" + "00" + "00")] // step 0
    [InlineData("0102030000" + "00" + "02" + "0161" + "00" + "8194EBDC03" + "00")] // step 1,000,000,001
    [InlineData("0102030000" + "00" + "02" + "0161" + "00" + "01" + "01")] // key retention of 1 ms
    [InlineData("0102030000" + "00" + "04" + "0161" + "00")] // key retention of 0 ms
    [InlineData("0102030000" + "00" + "2000" + "00")] // feature level 0
    [InlineData("0102030000" + "00" + "2000" + "FF")] // unsupported feature level
    [InlineData("0102030000" + "00" + "37" + "0161")] // a trim command without its fields
    [InlineData("0102030000" + "00" + "30" + "0161" + "00" + "01" + "00" + "00")] // no message
    // two messages declared, one present
    [InlineData("0102030000" + "00" + "30" + "0161" + "00" + "01" + "00" + "02" + "000000")]
    // a newline as content type
    [InlineData("0102030000" + "00" + "30" + "0161" + "00" + "01" + "00" + "01" + "010A" + "0000")]
    [InlineData("0102030000" + "00" + "3B" + "0161" + "00")] // empty consumer name
    [InlineData("0102030000" + "00" + "39" + "0161" + "0172" + "04")] // unknown kind of start
    [InlineData("0102030000" + "00" + "30" + "0161" + "0001000100" + "06016100016100" + "00")] // duplicate header
    [InlineData("0102030000" + "00" + "30" + "0161" + "0001000100" + "06016200016100" + "00")] // unsorted headers
    [InlineData("0102030000" + "00" + "30" + "0161" + "0001000100" + "04016101FF" + "00")] // header is not UTF-8
    [InlineData("0102030000" + "00" + "34" + "0161" + "00" + "00")] // offset 0
    [InlineData("0102030000" + "00" + "10" + "0161")] // a name on a command kind that takes no name
    [InlineData("0102030000" + "00" + "9000" + "01" + "012F" + "06" + "0000000000")] // unknown tree operation
    [InlineData("0102030000" + "00" + "9000" + "FFFFFFFF07")] // 2^31 - 1 tree operations
    [InlineData("0102030000" + "00" + "9000" + "01" + "012F" + "04" + "FFFFFFFF07")] // 2^31 - 1 ACL entries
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

    private static void AssertEncodingAfterHeader(string hex, Command command)
    {
        var envelope = new CommandEnvelope(new Origin(new MemberId(1), 2, 3), 1000, null, command, WallClockMs: 2000);
        var bytes = Encode(envelope);
        Assert.Equal("01" + "02" + "03" + "E807" + "D00F" + "00" + hex, Convert.ToHexString(bytes));
        Assert.True(CommandCodec.TryRead(bytes, out var decoded) && HaveSameTypeAndEncoding(decoded, envelope));
    }

    private static void AssertDecodes(string hex, Command command, SessionRequestId? sessionRequestId = null)
    {
        Assert.True(CommandCodec.TryRead(Convert.FromHexString(hex), out var decoded));
        Assert.Equal(new CommandEnvelope(new Origin(new MemberId(1), 2, 3), 1000, sessionRequestId, command), decoded);
    }

    /// <summary>
    /// Compares two commands by their encoded bytes, because record equality would compare their lists by reference.
    /// </summary>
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
