using Ordo.Primitives;
using Ordo.Storage.Tests;
using static Ordo.StateMachine.Tests.LeaseDriverExtensions;

namespace Ordo.StateMachine.Tests;

/// <summary>Tests log entries that contain several commands.</summary>
public sealed class BatchTests
{
    private const string OriginAndTimesHex = "010101" + "0000";
    private const string BatchStartHex = "00" + "21" + "00";
    private const string NextIdHex = "07000000" + "01" + "0161" + "01" + "010100";
    private const string ItemHex = "00" + "00" + NextIdHex;

    private static readonly NextIdsCommand NextId = new("a");
    private static readonly DateOnly Date = new(2026, 5, 1);
    private static readonly Origin FirstOrigin = new(new MemberId(1), 1, 1);

    private readonly StateMachineDriver _driver = new();

    [Fact]
    public void A_batch_has_the_same_effect_as_its_commands_in_separate_entries() =>
        SeededTestRunner.RunForEachSeed(fixedCount: 10, variableCount: 10, CompareRandomBatches);

    [Fact]
    public void Each_command_is_authorized_separately()
    {
        _driver.CreateOrUpdateUserWithPermission("root", Permission.Admin);
        _driver.SenderPrincipal = _driver.CreateOrUpdateUserWithPermission("app", Permission.Write, "a").TokenPrincipal;

        Assert.Equal(
            [CommandStatus.Ok, CommandStatus.Forbidden, CommandStatus.Ok],
            ApplyAndGetStatuses(NextId, new NextIdsCommand("b"), NextId)
        );

        _driver.SenderPrincipal = Principal.Anonymous;
        Assert.Equal(
            [CommandStatus.Unauthenticated, CommandStatus.Unauthenticated],
            ApplyAndGetStatuses(NextId, NextId)
        );
    }

    [Fact]
    public void A_fence_sees_the_earlier_commands_of_its_batch()
    {
        var lease = _driver.GrantLease();
        var write = NextId with { Fence = new CommandFence(LockName, _driver.State.Position + 2) };
        var (ok, stale) = (CommandStatus.Ok, CommandStatus.StaleFencingToken);

        Assert.Equal(
            [stale, ok, ok, ok, stale, ok],
            ApplyAndGetStatuses(
                write,
                new AcquireLockCommand(LockName, lease),
                write,
                new ReleaseLockCommand(LockName, lease),
                write,
                NextId
            )
        );
    }

    [Fact]
    public void A_session_recognizes_a_retry_in_any_batch_and_on_its_own()
    {
        var session = _driver.OpenSession();
        _driver.Apply(NextId, Request(1).SessionRequestId);
        ApplyBatch(Request(2), Request(3));

        var results = ApplyBatch(Request(3), Request(4), Request(1), Request(4));

        Assert.Equal([3, 4, 1, 4], results.Select(result => result.Ids.FirstId));
        Assert.Equal([true, false, true, true], results.Select(result => result.IsReplayed));
        Assert.Equal(2, _driver.Apply(NextId, Request(2).SessionRequestId).Ids.FirstId);

        BatchItem Request(ulong number) => new(NextId, new SessionRequestId(session, number, 1));
    }

    [Fact]
    public void A_snapshot_answers_a_batch_only_if_it_has_the_result_of_every_command()
    {
        BatchItem[] items =
        [
            new(NextId, new SessionRequestId(_driver.OpenSession(), 1, 1)),
            new(NextId with { IdempotencyKey = "key" }),
            new(NextId),
        ];
        var results = ApplyBatch(items);
        var state = _driver.Restart().State;

        Assert.True(state.TryFindStoredResult(null, new BatchCommand(items[..2]), Principal.System, out var stored));
        Assert.Equal((results[0].Ids, results[1].Ids), (stored.ForRequest(0).Ids, stored.ForRequest(1).Ids));
        Assert.False(state.TryFindStoredResult(null, new BatchCommand(items), Principal.System, out _));
    }

    [Theory]
    [InlineData(BatchStartHex + "00")] // no commands
    [InlineData(BatchStartHex + "01" + ItemHex + "00")] // trailing byte
    [InlineData("01010101" + "2100" + "01" + ItemHex)] // session in the header
    [InlineData("08016101" + "2100" + "01" + ItemHex)] // fence in the header
    [InlineData("00" + "210161" + "01" + ItemHex)] // target name
    public void A_malformed_batch_changes_nothing(string hex) => AssertMalformed(hex);

    [Theory]
    [InlineData("0000" + "10000000" + "2100" + "01" + ItemHex)] // nested batch
    [InlineData("0000" + "03000000" + "03" + "0161")] // a kind that is not batchable
    [InlineData("0000" + "02000000" + "FF00")] // unknown kind
    [InlineData("0000" + "00000000")] // empty body
    [InlineData("0000" + "FFFFFFFF")] // negative length
    [InlineData("0000" + "07000000" + "01" + "0161" + "01" + "000100")] // count 0
    [InlineData("0000" + "08000000" + "01" + "0161" + "01" + "010100" + "00")] // trailing byte
    [InlineData("0000" + "04000000" + "81" + "0120" + "01")] // a space as lock name
    [InlineData("01000101" + "00" + NextIdHex)] // session 0
    [InlineData("00" + "010007" + NextIdHex)] // a fence without a lock name
    [InlineData("02" + "00" + NextIdHex)] // a flag that is neither 0 nor 1
    public void A_batch_with_a_malformed_last_command_changes_nothing(string hex) =>
        AssertMalformed(BatchStartHex + "02" + ItemHex + hex);

    [Fact]
    public void A_truncated_or_overlong_batch_changes_nothing()
    {
        const int TooMany = BatchCommand.MaxItems + 1;
        AssertMalformed($"{BatchStartHex}{TooMany:X2}{string.Concat(Enumerable.Repeat(ItemHex, TooMany))}");

        const string Complete = BatchStartHex + "02" + ItemHex + ItemHex;
        for (var length = 0; length < Complete.Length; length += 2)
        {
            AssertMalformed(Complete[..length]);
        }

        Assert.Equal(
            2,
            _driver.State.Apply(Convert.FromHexString(OriginAndTimesHex + Complete)).Result.ForRequest(1).Ids.FirstId
        );
    }

    [Fact]
    public void An_invalid_batch_cannot_be_encoded()
    {
        var valid = new BatchCommand([new(NextId)]);
        BatchCommand[] invalid =
        [
            new([]),
            new([.. Enumerable.Repeat(new BatchItem(NextId), BatchCommand.MaxItems + 1)]),
            new([new(valid)]),
            new([new(new DeleteSequenceCommand("a"))]),
            new([new(NextId), new(NextId with { Count = 0 })]),
            new([new(NextId, new SessionRequestId(0, 1, 1))]),
            new([new(NextId with { Fence = new CommandFence("", 1) })]),
            valid with
            {
                Fence = new CommandFence(LockName, 1),
            },
        ];

        Assert.All(invalid, batch => Assert.Throws<ArgumentException>(() => _driver.EncodeCommand(FirstOrigin, batch)));
        Assert.Throws<ArgumentException>(() =>
            _driver.EncodeCommand(FirstOrigin, valid, new SessionRequestId(1, 1, 1))
        );
    }

    [Fact]
    public void The_largest_batches_are_below_the_size_limit_of_a_command() =>
        Assert.All(CreateLargestCommands(), command =>
        {
            var item = new BatchItem(
                command with
                {
                    Fence = command is NextGroupCommand ? null : new CommandFence(command.TargetName, long.MaxValue),
                },
                new SessionRequestId(long.MaxValue, long.MaxValue, long.MaxValue)
            );
            var batch = new BatchCommand([.. Enumerable.Repeat(item, BatchCommand.MaxItems)]);

            Assert.True(command.FitsInBatch);
            Assert.InRange(_driver.EncodeCommand(FirstOrigin, batch).Length, 1, CommandCodec.MaxCommandBytes * 2 / 3);
        });

    [Fact]
    public void Large_commands_do_not_fit_in_a_batch()
    {
        Assert.False(CreatePublish(count: 1, BatchCommand.MaxPayloadBytesPerItem + 1).FitsInBatch);
        Assert.False(CreatePublish(BatchCommand.MaxRecordsPerItem + 1, bytesEach: 0).FitsInBatch);
        Assert.False(new IssueNumbersCommand("a", Date, BatchCommand.MaxRecordsPerItem + 1).FitsInBatch);
    }

    [Fact]
    public void Batchable_commands_need_nothing_that_a_batch_skips()
    {
        var commands = CreateLargestCommands();
        Assert.Equal(
            OrdoModules
                .Default.Commands.Where(definition => definition.IsBatchable)
                .Select(definition => definition.Kind)
                .Order(),
            commands.Select(command => command.GetDefinition().Kind).Distinct().Order()
        );
        Assert.All(commands, command =>
        {
            Assert.Equal(FeatureLevel.Initial, command.RequiredFeatureLevel);
            Assert.Equal(
                typeof(Command),
                command.GetType().GetProperty(nameof(Command.ExtraPermissions))!.DeclaringType
            );
            Assert.False(command.IsRenewal);
        });
    }

    private static void CompareRandomBatches(SeededRandom random)
    {
        var setup = new StateMachineDriver();
        setup.Apply(new CreateSequenceCommand("a", IdempotencyKeyRetentionMs: 1000));
        setup.Apply(new CreateRegisterCommand("b", "R{id}", new PeriodRule(PeriodKind.None)));
        setup.Apply(new CreateTopicCommand("a", new TopicRetention(MaxMessages: 5, MaxAgeMs: 1000)));
        ulong[] leases = [setup.GrantLease(), setup.GrantLease()];
        var session = setup.OpenSession();
        setup.LimitFreeBytes(QuotaResource.Keys, random.NextInRange(5000, 200_000));
        var (batched, separate) = (setup.Restart(), setup.Restart());
        var sent = new List<BatchItem>();
        for (var round = 0; round < 20; round++)
        {
            batched.ClusterTimeMs = separate.ClusterTimeMs += random.Next(700);
            var items = new BatchItem[1 + random.Next(BatchCommand.MaxItems)];
            var expected = new CommandResult[items.Length];
            for (var i = 0; i < items.Length; i++)
            {
                items[i] = sent.Count > 0 && random.NextBool(0.2) ? sent[random.Next(sent.Count)] : CreateItem();
                sent.Add(items[i]);
                expected[i] = separate.Apply(items[i].Command, items[i].SessionRequestId);
            }

            Assert.Equal(expected, batched.Apply(new BatchCommand(items)).GetPayload<BatchResults>().Results);
            Assert.Equal(separate.State.Position, batched.State.Position);
            Assert.Equal(
                separate.State.ComputeHashExcludingApplyProgress(),
                batched.State.ComputeHashExcludingApplyProgress()
            );
        }

        Assert.Equal(separate.Events, batched.Events);

        BatchItem CreateItem()
        {
            var lease = leases[random.Next(leases.Length)];
            var token = separate.State.Locks.FindClaim(LockName, lease)?.Token ?? 1;
            var fence = random.NextBool(0.2) ? new CommandFence(LockName, token) : null;
            var request = new SessionRequestId(session, (ulong)sent.Count + 1, ((ulong)sent.Count / 2) + 1);
            return new(
                CreateRandomCommand(random, lease) with
                {
                    Fence = fence,
                },
                random.NextBool(0.5) ? request : null
            );
        }
    }

    private static Command CreateRandomCommand(SeededRandom random, ulong lease)
    {
        var name = ((char)('a' + random.Next(3))).ToString();
        var key = random.NextBool(0.5) ? $"key-{random.Next(20)}" : null;
        var count = 1 + random.Next(2);
        return random.Next(5) switch
        {
            0 => new NextIdsCommand(name, count, IdempotencyKey: key),
            1 => new IssueNumbersCommand(name, Date, count, key),
            2 => CreatePublish(count, bytesEach: 100) with { TopicName = name, IdempotencyKey = key },
            3 => new AcquireLockCommand(LockName, lease, Enqueue: random.NextBool(0.5)),
            _ => new ReleaseLockCommand(LockName, lease),
        };
    }

    private static Command[] CreateLargestCommands()
    {
        const int Count = BatchCommand.MaxRecordsPerItem;
        var text = new string('x', 200);
        return
        [
            new NextIdsCommand(text, SequenceRules.MaxIdsPerCommand, IdempotencyKey: text),
            new NextGroupCommand([
                .. Enumerable.Repeat(
                    new IssueNumbersCommand(text, Date, 1, text, new string('X', SeriesRules.MaxLength), new('€', 100)),
                    Count
                ),
            ]),
            new IssueNumbersCommand(text, Date, Count, text) { Series = new string('X', SeriesRules.MaxLength) },
            CreatePublish(Count, BatchCommand.MaxPayloadBytesPerItem / Count) with
            {
                TopicName = text,
                IdempotencyKey = text,
            },
            new AcquireLockCommand(text, long.MaxValue, Value: new string('v', LockRules.MaxValueBytes)),
            new ReleaseLockCommand(text, long.MaxValue),
        ];
    }

    private static PublishCommand CreatePublish(int count, int bytesEach) =>
        new("a", [.. Enumerable.Repeat(new MessageContent(new byte[bytesEach]), count)]);

    private IReadOnlyList<CommandResult> ApplyBatch(params BatchItem[] items) =>
        _driver.Apply(new BatchCommand(items)).GetPayload<BatchResults>().Results;

    private IEnumerable<CommandStatus> ApplyAndGetStatuses(params Command[] commands) =>
        ApplyBatch([.. commands.Select(command => new BatchItem(command))]).Select(result => result.Status);

    private void AssertMalformed(string hex)
    {
        var entry = Convert.FromHexString(OriginAndTimesHex + hex);
        var before = _driver.State.ToSnapshotBytes();

        Assert.False(CommandCodec.TryRead(entry, out _));
        Assert.Throws<MalformedCommandException>(() => _driver.State.Apply(entry));
        Assert.Equal(before, _driver.State.ToSnapshotBytes());
    }
}
