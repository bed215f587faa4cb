using System.Runtime.CompilerServices;
using Ordo.Primitives;

namespace Ordo.StateMachine.Tests;

/// <summary>The quotas of the cluster and of each user.</summary>
public sealed class QuotaTests
{
    private static readonly Quotas Small = new(TopicBytes: 400_000, TableBytes: 2_000_000);
    private static readonly DateOnly Date = new(2026, 1, 1);

    private readonly Driver _driver = new();

    public QuotaTests()
    {
        _driver.Apply(new RaiseLevelCommand(FeatureLevel.Known));
        _driver.Apply(new SetQuotasCommand(Small));
        _driver.Grant("root", Right.Admin);
        _driver.Apply(new CreateRegisterCommand("daily", "{yyyy}{MM}{dd}-{id}", new PeriodRule(PeriodKind.Day)));
        _driver.Apply(new CreateRegisterCommand("invoices", "R{id}", new PeriodRule(PeriodKind.None)));
        _driver.Apply(new IssueCommand("invoices", Date, Count: 1000));
        _driver.Apply(Publish("events", bytes: 1));
    }

    public static TheoryData<string> Floods => [.. FloodCommands.Keys];

    /// <summary>
    /// Ways in which a writer can use up a resource. Each function returns the command with a given number.
    /// </summary>
    private static Dictionary<string, (Resource Resource, Func<int, Command> Command)> FloodCommands { get; } =
        new()
        {
            ["sequences"] = (Resource.Sequences, n => new NextCommand($"s{n}")),
            ["sequences with long keys"] = (Resource.Sequences, n => new NextCommand($"{n:D200}", Key: $"{n:D200}")),
            ["keys"] = (Resource.Keys, n => new NextCommand("ids", Key: $"{n:D36}")),
            ["numbers"] = (Resource.Registers, _ => new IssueCommand("invoices", Date, Count: 10)),
            ["periods"] = (Resource.Registers, n => new IssueCommand("daily", Date.AddDays(n))),
            ["voids"] = (Resource.Registers, n => new VoidNumberCommand("invoices", $"R{n}", new string('x', 500))),
            ["sessions"] = (Resource.Sessions, _ => new OpenSessionCommand()),
            ["topics"] = (Resource.Topics, n => Publish($"t{n}", bytes: 1)),
            ["checkpoint parts"] = (Resource.Topics, n => new CheckpointPartCommand("events", 1, n - 1, default)),
            ["consumers"] = (Resource.Consumers, n => new MoveReaderCommand("events", $"c{n}", 1)),
            ["messages"] = (Resource.Messages, _ => Publish("events", bytes: 100)),
            ["large messages"] = (Resource.Messages, _ => Publish("events", bytes: 66_000)),
        };

    [Theory]
    [MemberData(nameof(Floods))]
    public void A_user_who_exhausts_a_quota_does_not_block_another_user(string flood)
    {
        var (resource, command) = FloodCommands[flood];
        var greedy = _driver.Grant("greedy", Right.Take);
        var modest = _driver.Grant("modest", Right.Take);

        var (number, rejection) = Flood(greedy.TokenPrincipal, command);

        Assert.True(rejection.IsUserQuota);
        var quotas = _driver.State.Quotas;
        Assert.InRange(quotas.UsageOf(resource, greedy).Bytes, 1, quotas.LimitOf(resource).Bytes / 3);
        Assert.Equal(CommandStatus.Ok, _driver.ApplyAs(modest.TokenPrincipal, command(number)).Status);

        var restarted = new Driver(Images.Restore(_driver.State.Image()));
        Assert.Equal(rejection, restarted.ApplyAs(greedy.TokenPrincipal, command(number + 1)));
    }

    [Theory]
    [MemberData(nameof(Floods))]
    public void The_estimate_is_close_to_the_memory_that_a_full_quota_uses(string flood)
    {
        var (heapBefore, estimateBefore) = (HeapBytesOf(_driver.State), _driver.State.Quotas.TotalBytes);

        Assert.False(Flood(Principal.System, FloodCommands[flood].Command).Rejection.IsUserQuota);

        // A state that was loaded from a snapshot has no temporary buffers, but shares no strings.
        var heap = HeapBytesOf(Images.Restore(_driver.State.Image())) - heapBefore;
        var estimate = _driver.State.Quotas.TotalBytes - estimateBefore;
        Assert.InRange((double)heap / estimate, 0.25, 1.4);
    }

    [Fact]
    public void Stored_responses_count_against_the_owner_of_the_session()
    {
        var greedy = _driver.Grant("greedy", Right.Take, quotaPercent: 1).TokenPrincipal;
        var modest = _driver.Grant("modest", Right.Take).TokenPrincipal;
        var session = _driver.ApplyAs(greedy, new OpenSessionCommand()).SessionId;
        var results = Enumerable
            .Range(1, 100)
            .Select(n => _driver.ApplyAs(greedy, new NextCommand("ids"), new SessionPlace(session, (ulong)n, 1)))
            .ToList();

        Assert.True(results[^1] is { Status: CommandStatus.AnswersFull, IsUserQuota: true });
        var other = new SessionPlace(_driver.ApplyAs(modest, new OpenSessionCommand()).SessionId, 1, 1);
        Assert.Equal(CommandStatus.Ok, _driver.ApplyAs(modest, new NextCommand("ids"), other).Status);
    }

    [Fact]
    public void A_writer_at_its_quota_can_keep_publishing_to_a_topic_with_retention()
    {
        var writer = _driver.Grant("writer", Right.Take).TokenPrincipal;
        _driver.Apply(new SetTopicCommand("ring", new TopicLimits(MaxMessages: 9)));

        for (var round = 0; round < 100; round++)
        {
            Assert.Equal(CommandStatus.Ok, _driver.ApplyAs(writer, Publish("ring", bytes: 11_000)).Status);
        }
    }

    [Fact]
    public void Periods_that_a_release_creates_count_against_the_quota()
    {
        var admin = _driver.Grant("tenant", Right.Admin, "daily").TokenPrincipal;
        Flood(admin, n => new ReleaseCommand("daily") { Numbers = [$"{Date.AddDays(n):yyyyMMdd}-0"] });
        Assert.InRange(_driver.State.Quotas.FractionUsed(Resource.Registers), 0.2, 0.4);
    }

    [Fact]
    public void A_user_over_its_share_does_not_trim_the_messages_of_others()
    {
        var writer = _driver.Grant("writer", Right.Take, quotaPercent: 1).TokenPrincipal;
        _driver.Apply(new CheckpointPartCommand("events", Upload: 1, Part: 0, default));
        _driver.Apply(new SealCheckpointCommand("events", Upload: 1, Parts: 1, Offset: 1));

        Assert.True(_driver.ApplyAs(writer, Publish("events", bytes: 10_000)).IsUserQuota);
        Assert.Equal(1, _driver.State.Topics.Find("events")!.First);
    }

    [Fact]
    public void One_user_cannot_make_the_cluster_forget_a_sequence_that_another_has_removed()
    {
        var driver = new Driver(new StateLimits { MaxSequences = 8 });
        driver.Apply(new RaiseLevelCommand(FeatureLevel.Known));
        driver.Grant("root", Right.Admin);
        var tenant = driver.Grant("tenant", Right.Admin, "t.").TokenPrincipal;
        driver.Next("invoices");
        driver.Apply(new RemoveSequenceCommand("invoices"));

        for (var number = 0; number < 20; number++)
        {
            driver.ApplyAs(tenant, new NextCommand($"t.{number}"));
            Assert.Equal(CommandStatus.Ok, driver.ApplyAs(tenant, new RemoveSequenceCommand($"t.{number}")).Status);
        }

        Assert.Equal(CommandStatus.Removed, driver.Next("invoices").Status);
    }

    [Fact]
    public void Memory_is_released_when_keys_expire_and_messages_are_trimmed()
    {
        _driver.Next("ids", key: "first");
        var before = HeapBytesOf(_driver.State);
        Flood(Principal.System, FloodCommands["keys"].Command);
        Flood(Principal.System, FloodCommands["messages"].Command);

        _driver.Apply(new SetTopicCommand("events", new TopicLimits(MaxMessages: 1), Change: true));
        _driver.TimeMs += 8 * Driver.Day;
        while (_driver.State.KeyCount > 0)
        {
            _driver.Next("ids");
        }

        Assert.InRange(HeapBytesOf(_driver.State) - before, -10_000, 10_000);
    }

    [Fact]
    public void A_new_token_keeps_the_share_of_the_user()
    {
        _driver.Grant("shop", Right.Take, quotaPercent: 60);
        Assert.Equal(60, _driver.Grant("shop", Right.Take).EffectiveQuotaPercent);
    }

    [Fact]
    public void Lowering_a_quota_keeps_the_data_and_rejects_only_growth()
    {
        _driver.Next("ids", key: "first");
        _driver.Apply(new SetQuotasCommand(new Quotas(0, long.MaxValue >> 30), OnlyLower: true));
        Assert.Equal(Small with { TopicBytes = 0 }, _driver.State.Quotas.Current);
        _driver.Apply(new SetQuotasCommand(default));

        var restarted = new Driver(Images.Restore(_driver.State.Image()));

        Assert.Equal(CommandStatus.KeysFull, restarted.Next("ids", key: "second").Status);
        Assert.True(restarted.Next("ids", key: "first").Repeated);
        Assert.Equal(2, restarted.Next("ids").First);
    }

    [Fact]
    public void Usage_that_was_tracked_command_by_command_equals_usage_rebuilt_from_a_snapshot()
    {
        var seed = TestSeed.Get();
        var random = new SeededRandom((ulong)seed);
        AccessUser[] users = [_driver.Grant("a", Right.Admin), _driver.Grant("b", Right.Admin, quotaPercent: 2)];
        for (var step = 1; step <= 3000; step++)
        {
            _driver.TimeMs += random.Chance(0.01) ? 4 * Driver.Day : 1;
            _driver.ApplyAs(users[random.Below(2)].TokenPrincipal, RandomCommand(random));
            if (step % 100 == 0)
            {
                var rebuilt = Images.Restore(_driver.State.Image());
                Assert.True(UsageIn(rebuilt).SequenceEqual(UsageIn(_driver.State)), $"seed {seed}, step {step}");
            }
        }

        IEnumerable<Usage> UsageIn(OrdoState state) =>
            Enum.GetValues<Resource>()
                .SelectMany(resource =>
                    users.Select(user => state.Quotas.UsageOf(resource, user)).Append(state.Quotas.UsageOf(resource))
                );
    }

    [Theory]
    [InlineData(384, 28, 36)]
    [InlineData(1536, 144, 180)]
    [InlineData(16_384, 256, 640)]
    public void The_quotas_follow_the_documented_sizing_rule(long heapMiB, long topicMiB, long tableMiB)
    {
        var quotas = Quotas.ForMemory(heapMiB << 20, Quotas.Default.TopicBytes);
        Assert.Equal((topicMiB, tableMiB), (quotas.TopicBytes >> 20, quotas.TableBytes >> 20));
    }

    private static PublishCommand Publish(string topic, int bytes) => new(topic, [new MessageContent(new byte[bytes])]);

    /// <summary>Sums the sizes of all objects that a root references. Other threads do not affect the result.</summary>
    private static long HeapBytesOf(object root)
    {
        var seen = new HashSet<object>(ReferenceEqualityComparer.Instance);
        var pending = new Stack<(object? Value, bool IsInline)>([(root, false)]);
        long bytes = 0;
        while (pending.TryPop(out var item))
        {
            if (item.Value is null or Delegate or Type || (!item.IsInline && !seen.Add(item.Value)))
            {
                continue;
            }

            var type = item.Value.GetType();
            if (item.Value is string text)
            {
                bytes += 24 + (2 * text.Length);
            }
            else if (item.Value is Array array)
            {
                var element = type.GetElementType()!;
                bytes += 24 + (array.Length * RuntimeHelpers.SizeOf(element.TypeHandle));
                foreach (var value in element.IsPrimitive ? Array.Empty<object>() : array)
                {
                    pending.Push((value, element.IsValueType));
                }
            }
            else
            {
                bytes += item.IsInline ? 0 : 16;
                foreach (var field in RecordsInMemory.Fields(type))
                {
                    bytes += item.IsInline ? 0 : RuntimeHelpers.SizeOf(field.FieldType.TypeHandle);
                    if (!field.FieldType.IsPrimitive)
                    {
                        pending.Push((field.GetValue(item.Value), field.FieldType.IsValueType));
                    }
                }
            }
        }

        return bytes;
    }

    private Command RandomCommand(SeededRandom random)
    {
        var name = $"n{random.Below(3)}";
        var key = random.Chance(0.5) ? $"k{random.Below(200)}" : null;
        var last = _driver.State.Topics.Find(name)?.Last ?? 0;
        return random.Below(20) switch
        {
            0 => new CreateRegisterCommand(name, "{yyyy}-{id}", new PeriodRule(PeriodKind.Year)),
            1 => new RemoveSequenceCommand(name),
            2 => new NextCommand(name, CreateIfMissing: random.Chance(0.2), Key: key),
            3 or 4 => new IssueCommand(name, Date.AddYears(random.Below(3)), 1 + random.Below(3), key),
            5 => new VoidNumberCommand(name, $"2026-{1 + random.Below(5)}", "mistake"),
            6 => new ArchiveCommand(name, "", _driver.State.Position),
            7 => new SetFormatCommand(name, random.Chance(0.5) ? "A{yyyy}/{id}" : "BB{yyyy}/{id}"),
            8 => new ClosePeriodCommand(name, "2030", random.Chance(0.5)),
            9 => new OpenSessionCommand(),
            10 => new SetTopicCommand(name, new TopicLimits(MaxMessages: random.Below(20)), Change: true),
            11 when random.Chance(0.2) => new RemoveTopicCommand(name),
            12 => new MoveReaderCommand(name, $"c{random.Below(4)}", random.Below(3)),
            13 => new CheckpointPartCommand(name, Upload: 1, random.Below(2), new byte[random.Below(500)]),
            14 => new SealCheckpointCommand(name, Upload: 1, Parts: 1, Math.Max(last, 1)),
            _ => Publish(name, random.Below(2000)) with { Key = key },
        };
    }

    /// <summary>Sends commands until one is rejected, and returns its number and its result.</summary>
    private (int Number, CommandResult Rejection) Flood(Principal principal, Func<int, Command> command)
    {
        for (var number = 1; number < 20_000; number++)
        {
            if (_driver.ApplyAs(principal, command(number)) is { Status: not CommandStatus.Ok } rejection)
            {
                Assert.EndsWith("Full", rejection.Status.ToString(), StringComparison.Ordinal);
                return (number, rejection);
            }
        }

        throw new InvalidOperationException("No quota stopped the commands.");
    }
}
