using System.Runtime.CompilerServices;

namespace Ordo.StateMachine.Tests;

/// <summary>Tests the quotas of the cluster and of each user.</summary>
public sealed class QuotaTests
{
    private const long SmallBudget = 800_000;

    private static readonly DateOnly SampleDocumentDate = new(2026, 1, 1);

    private readonly StateMachineDriver _driver = new();

    public QuotaTests()
    {
        _driver.SetBudget(SmallBudget);
        _driver.CreateOrUpdateUserWithPermission("root", Permission.Admin);
        _driver.Apply(new CreateRegisterCommand("daily", "{yyyy}{MM}{dd}-{id}", new PeriodRule(PeriodKind.Day)));
        _driver.Apply(CreatePublishCommand("events", bytes: 1));
    }

    public static TheoryData<string> FloodScenarioNames => [.. FloodScenarios.Keys];

    /// <summary>
    /// The ways in which a writer can exhaust a quota. Each function takes a number n and returns the nth command to
    /// send.
    /// </summary>
    private static Dictionary<string, (QuotaResource Resource, Func<int, Command> Command)> FloodScenarios { get; } =
        new()
        {
            ["sequences"] = (QuotaResource.Sequences, n => new NextIdsCommand($"s{n}")),
            ["sequences with long keys"] = (QuotaResource.Sequences, n => new NextIdsCommand(
                $"{n:D200}",
                IdempotencyKey: $"{n:D200}"
            )),
            ["registers"] = (QuotaResource.Registers, n => new CreateRegisterCommand(
                $"r{n}",
                "{yyyy}-{id}",
                new PeriodRule(PeriodKind.Year)
            )),
            ["periods"] = (QuotaResource.Registers, n => new IssueNumbersCommand(
                "daily",
                SampleDocumentDate.AddDays(n)
            )),
            ["leases"] = (QuotaResource.Leases, _ => new CreateLeaseCommand(1000)),
            ["leases with passwords"] = (QuotaResource.Leases, _ => new CreateLeaseCommand(1000, new byte[32])),
            ["nodes"] = (QuotaResource.Tree, n => new UpdateTreeCommand(
                [new CreateNode($"/{n:D6}", new byte[100])],
                AclIdentity.Anyone
            )),
            ["topics"] = (QuotaResource.Topics, n => CreatePublishCommand($"t{n}", bytes: 1)),
            ["consumers"] = (QuotaResource.Consumers, n => new CreateConsumerCommand(
                "events",
                $"c{n:D10}",
                TopicStart.Oldest
            )),
        };

    [Theory]
    [MemberData(nameof(FloodScenarioNames))]
    public void A_user_who_exhausts_its_quota_does_not_block_another_user(string flood)
    {
        var (resource, command) = FloodScenarios[flood];
        var greedy = _driver.CreateOrUpdateUserWithPermission("greedy", Permission.Admin, quotaPercent: 50);
        var modest = _driver.CreateOrUpdateUserWithPermission("modest", Permission.Admin);

        var (number, rejection) = FloodUntilRejected(greedy.TokenPrincipal, command);

        Assert.Equal(QuotaScope.User, rejection.ExhaustedScope);
        Assert.InRange(_driver.State.Quotas.GetUsage(resource, greedy).MemoryBytes, SmallBudget / 8, SmallBudget / 2);
        Assert.Equal(CommandStatus.Ok, _driver.ApplyAs(modest.TokenPrincipal, command(number)).Status);

        var restarted = _driver.Restart();
        var result = restarted.ApplyAs(greedy.TokenPrincipal, command(number + 1));
        Assert.Equal(CommandStatus.QuotaExceeded, result.Status);
        Assert.Equal(_driver.ApplyAs(greedy.TokenPrincipal, command(number + 1)), result);
    }

    [Theory]
    [Tier(TestTier.Integration)]
    [MemberData(nameof(FloodScenarioNames))]
    public void Size_estimate_is_close_to_actual_memory_at_full_quota(string flood)
    {
        var (heapBefore, estimateBefore) = (MeasureHeapBytes(_driver.State), _driver.State.Quotas.Memory.UsedBytes);

        Assert.Equal(
            QuotaScope.Cluster,
            FloodUntilRejected(Principal.System, FloodScenarios[flood].Command).Rejection.ExhaustedScope
        );

        AddErrorAndReplayToEachConsumer();

        // Measure a copy of the state that is loaded from a snapshot, because the copy has no temporary buffers. The
        // measurement is still approximate, because the copy does not share equal strings.
        var heap = MeasureHeapBytes(_driver.State.Reload()) - heapBefore;
        var estimate = _driver.State.Quotas.Memory.UsedBytes - estimateBefore;

        // The charge for a period's history includes a scope, which these periods share.
        Assert.InRange((double)heap / estimate, flood == "periods" ? 0.4 : 0.5, 1.4);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(LockRules.MaxValueBytes)]
    public void Size_estimate_of_locks_is_close_to_actual_memory(int valueLength)
    {
        var leases = Enumerable.Range(0, 300).Select(_ => _driver.GrantLease()).ToList();
        _driver.LimitFreeBytes(QuotaResource.Locks, 120_000);
        var heapBefore = MeasureHeapBytes(_driver.State);

        // A claim needs the most memory if it shares neither its lock nor its lease with another claim.
        FloodUntilRejected(Principal.System, n => new AcquireLockCommand(
            $"lock{n}",
            leases[n],
            Value: new string('x', valueLength)
        ));

        var heap = MeasureHeapBytes(_driver.State) - heapBefore;
        Assert.InRange((double)heap / _driver.State.Quotas.GetUsage(QuotaResource.Locks).MemoryBytes, 0.7, 1.2);
    }

    [Theory]
    [Tier(TestTier.Integration)]
    [InlineData(NodeLifetime.Persistent, 8)]
    [InlineData(NodeLifetime.Persistent, 1000)]
    [InlineData(NodeLifetime.Ephemeral, 8)]
    [InlineData(NodeLifetime.Ttl, 1000)]
    public void Size_estimate_of_nodes_is_close_to_actual_memory(NodeLifetime lifetime, int nameLength)
    {
        var lease = _driver.GrantLease();
        var ttlMs = lifetime == NodeLifetime.Ttl ? 1000 : 0;

        FloodUntilRejected(Principal.System, n =>
        {
            var parent = $"/{n}".PadRight(nameLength, 'x');
            var child = new CreateNode($"{parent}/child", null, lifetime, TtlMs: ttlMs);
            return new UpdateTreeCommand([new CreateNode(parent, null), child], AclIdentity.Anyone, lease);
        });

        var heap = MeasureHeapBytes(_driver.State.Tree);
        Assert.InRange((double)heap / _driver.State.Quotas.GetUsage(QuotaResource.Tree).MemoryBytes, 0.85, 1.1);
    }

    [Fact]
    public void Child_statistics_count_against_the_owner_of_the_node()
    {
        var first = _driver.CreateOrUpdateUserWithPermission("first", Permission.Write);
        var second = _driver.CreateOrUpdateUserWithPermission("second", Permission.Write);
        var quotas = _driver.State.Quotas;
        _driver.SenderPrincipal = first.TokenPrincipal;
        _driver.ChangeTree(new CreateNode("/a", null), new CreateNode("/a/b", null), new DeleteNode("/a/b"));
        Assert.Equal(quotas.GetUsage(QuotaResource.Tree), quotas.GetUsage(QuotaResource.Tree, first));

        _driver.SenderPrincipal = second.TokenPrincipal;
        _driver.ChangeTree(new SetNodeData("/a", null));

        Assert.Equal(default, quotas.GetUsage(QuotaResource.Tree, first));
        Assert.Equal(quotas.GetUsage(QuotaResource.Tree), quotas.GetUsage(QuotaResource.Tree, second));
    }

    [Fact]
    public void A_node_counts_against_the_user_who_last_wrote_it()
    {
        var first = _driver.CreateOrUpdateUserWithPermission("first", Permission.Write);
        var second = _driver.CreateOrUpdateUserWithPermission("second", Permission.Write, quotaPercent: 1);
        _driver.SenderPrincipal = first.TokenPrincipal;
        _driver.ChangeTree(new CreateNode("/a", new byte[50_000]));
        _driver.SenderPrincipal = second.TokenPrincipal;

        Assert.Equal(QuotaScope.User, _driver.UpdateTree(new SetNodeData("/a", new byte[40_000])).ExhaustedScope);
        _driver.ChangeTree(new SetNodeData("/a", new byte[1000]));

        Assert.Equal(default, _driver.State.Quotas.GetUsage(QuotaResource.Tree, first));
        Assert.InRange(_driver.State.Quotas.GetUsage(QuotaResource.Tree, second).MemoryBytes, 1000, 1100);
    }

    [Fact]
    public void A_full_tree_rejects_growth_but_can_shrink()
    {
        _driver.ChangeTree(new CreateNode("/a", new byte[100]), new CreateNode("/a/b", null));
        _driver.SetBudget(0);
        _driver.SenderPrincipal = _driver.CreateOrUpdateUserWithPermission("writer", Permission.Write).TokenPrincipal;
        var tree = _driver.State.Tree;

        Assert.Equal(QuotaResource.Tree, _driver.UpdateTree(new CreateNode("/c", null)).ExhaustedResource);
        Assert.Same(tree, _driver.State.Tree);

        _driver.ChangeTree(new DeleteNode("/a/b"));
        _driver.SenderPrincipal = Principal.System;
        _driver.ChangeTree(new SetNodeData("/a", new byte[50]));
        _driver.ChangeTree(new DeleteNode("/a"));
        Assert.Equal(default, _driver.State.Quotas.GetUsage(QuotaResource.Tree));
    }

    [Fact]
    public void Locks_count_against_the_owner_of_the_lease()
    {
        var greedy = _driver
            .CreateOrUpdateUserWithPermission("greedy", Permission.Write, quotaPercent: 5)
            .TokenPrincipal;
        _driver.SenderPrincipal = _driver.CreateOrUpdateUserWithPermission("modest", Permission.Write).TokenPrincipal;
        var lease = _driver.ApplyAs(greedy, new CreateLeaseCommand(1000)).GetPayload<GrantedLease>().LeaseId;

        var (_, rejection) = FloodUntilRejected(greedy, n => new AcquireLockCommand($"lock{n}", lease));

        Assert.Equal(new ExceededQuota(QuotaResource.Locks, QuotaScope.User, QuotaResource.Locks), rejection.Payload);
        Assert.Equal(CommandStatus.Ok, _driver.Apply(new AcquireLockCommand("a", _driver.GrantLease())).Status);
    }

    [Fact]
    public void Size_estimate_of_sessions_is_close_to_actual_memory()
    {
        var heapBefore = MeasureHeapBytes(_driver.State);
        for (var i = 0; i < 1000; i++)
        {
            _driver.OpenSession();
        }

        var heap = MeasureHeapBytes(_driver.State) - heapBefore;
        Assert.InRange((double)heap / _driver.State.Quotas.GetUsage(QuotaResource.Sessions).MemoryBytes, 0.7, 1.4);
    }

    [Fact]
    public void Stored_responses_count_against_the_owner_of_the_session()
    {
        var greedy = _driver
            .CreateOrUpdateUserWithPermission("greedy", Permission.Write, quotaPercent: 1)
            .TokenPrincipal;
        var modest = _driver.CreateOrUpdateUserWithPermission("modest", Permission.Write).TokenPrincipal;
        var session = _driver.ApplyAs(greedy, new CreateSessionCommand()).SessionId;
        var results = Enumerable
            .Range(1, 300)
            .Select(n => _driver.ApplyAs(greedy, new NextIdsCommand("ids"), new SessionRequestId(session, (ulong)n, 1)))
            .ToList();

        Assert.Equal(new ExceededQuota(QuotaResource.Responses, QuotaScope.User), results[^1].Payload);
        var other = new SessionRequestId(_driver.ApplyAs(modest, new CreateSessionCommand()).SessionId, 1, 1);
        Assert.Equal(CommandStatus.Ok, _driver.ApplyAs(modest, new NextIdsCommand("ids"), other).Status);
    }

    [Fact]
    public void Periods_created_for_used_numbers_count_against_the_quota()
    {
        var admin = _driver.CreateOrUpdateUserWithPermission("tenant", Permission.Admin, "daily").TokenPrincipal;
        FloodUntilRejected(admin, n => Resume.After("daily", $"{SampleDocumentDate.AddDays(n):yyyyMMdd}-1"));
        Assert.InRange(
            _driver.State.Quotas.GetUsage(QuotaResource.Registers).MemoryBytes,
            SmallBudget * 9 / 10,
            SmallBudget
        );
    }

    [Fact]
    public void Memory_is_released_when_keys_expire()
    {
        _driver.NextIds("ids", key: "first");
        var before = MeasureHeapBytes(_driver.State);
        Enumerable.Range(0, 10_000).ToList().ForEach(n => _driver.NextIds("ids", key: $"{n}"));

        _driver.ClusterTimeMs += 8 * StateMachineDriver.DayMs;
        while (_driver.State.HistoryCounts.ExpiringKeys > 0)
        {
            _driver.NextIds("ids");
        }

        Assert.InRange(MeasureHeapBytes(_driver.State) - before, -10_000, 10_000);
    }

    [Fact]
    public void The_quota_share_of_an_existing_user_can_be_lowered()
    {
        _driver.CreateOrUpdateUserWithPermission("shop", Permission.Write, quotaPercent: 60);

        var user = _driver.CreateOrUpdateUserWithPermission("shop", Permission.Write, quotaPercent: 10);

        Assert.Equal(10, user.EffectiveQuotaPercent);
    }

    [Fact]
    public void Lowering_a_quota_keeps_the_data_and_rejects_only_growth()
    {
        _driver.NextIds("ids", key: "first");
        _driver.Apply(new SetBudgetsCommand(SmallBudget + 1, OnlyIfLower: true));
        Assert.Equal(SmallBudget, _driver.State.Quotas.Memory.Bytes);
        _driver.Apply(new SetBudgetsCommand(0, OnlyIfLower: true));

        var restarted = _driver.Restart();

        Assert.Equal(QuotaResource.Keys, restarted.NextIds("ids", key: "second").ExhaustedResource);
        Assert.True(restarted.NextIds("ids", key: "first").IsReplayed);
        Assert.Equal(2, restarted.NextIds("ids").Ids.FirstId);
    }

    [Fact]
    public void Incremental_usage_equals_usage_rebuilt_from_a_snapshot()
    {
        var seed = TestSeed.Get();
        AccessUser[] users =
        [
            _driver.CreateOrUpdateUserWithPermission("a", Permission.Admin),
            _driver.CreateOrUpdateUserWithPermission("b", Permission.Admin, quotaPercent: 2),
        ];
        var workload = new RandomWorkload(_driver, (ulong)seed) { Users = users };
        for (var round = 0; round < 30; round++)
        {
            workload.Apply(100);
            Assert.Equal(GetAllUsage(_driver.State), GetAllUsage(_driver.State.Reload()));
        }

        IEnumerable<QuotaUsage> GetAllUsage(OrdoState state) =>
            Enum.GetValues<QuotaResource>()
                .SelectMany(resource =>
                    users.Select(user => state.Quotas.GetUsage(resource, user)).Append(state.Quotas.GetUsage(resource))
                )
                .Concat(users.Select(state.Quotas.GetTotalUsage));
    }

    [Theory]
    [InlineData(64, 8)]
    [InlineData(384, 72)]
    [InlineData(1536, 360)]
    [InlineData(16_384, 4072)]
    public void The_budget_follows_the_documented_sizing_rule(long heapMiB, long budgetMiB) =>
        Assert.Equal(budgetMiB << 20, MemoryBudget.FromHeapSize(heapMiB << 20));

    private static PublishCommand CreatePublishCommand(string topic, int bytes) =>
        new(topic, [new MessageContent(new byte[bytes])]);

    /// <summary>Sums the sizes of all objects that a root references, except for the items of the history.</summary>
    internal static long MeasureHeapBytes(object root)
    {
        var seen = new HashSet<object>(ReferenceEqualityComparer.Instance);
        var pending = new Stack<(object? Value, bool IsInline)>([(root, false)]);
        long bytes = 0;
        while (pending.TryPop(out var item))
        {
            if (item.Value is null or Delegate or Type or HistoryLayers || (!item.IsInline && !seen.Add(item.Value)))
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
                foreach (var field in StateRecordBitFlipper.GetAllInstanceFields(type))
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

    /// <summary>Makes the consumers use the space that their footprint reserves.</summary>
    private void AddErrorAndReplayToEachConsumer()
    {
        var consumers = _driver.State.Consumers;
        var attempts = new DeliveryAttempts(1, new string('x', DeliveryAttempts.MaxErrorLength));
        foreach (var name in consumers.EnumerateAll().Select(consumer => consumer.Name).ToList())
        {
            // Retain only one dead letter, so that messages do not distort the measurement.
            _driver.SetBudget(2 * SmallBudget);
            _driver.Apply(new CreateTopicCommand("events.dead", new TopicRetention(MaxMessages: 1)));
            _driver.Apply(new DeadLetterCommand("events", name, FetchAckId(name), attempts, "events.dead"));
            _driver.Apply(new ReplayDeadLettersCommand("events", name));
            _driver.Apply(new RecordAttemptsCommand("events", name, FetchAckId(name), attempts));
            Assert.True(consumers.Find("events", name) is { IsReplaying: true, Attempts.Count: 1 });
        }

        AckId FetchAckId(string name) => consumers.Fetch("events", name)!.SelectDeliveries(1).AckId!.Value;
    }

    /// <summary>
    /// Sends commands until one is rejected. Returns how many commands were sent, and the result of the rejected one.
    /// </summary>
    private (int Number, CommandResult Rejection) FloodUntilRejected(Principal principal, Func<int, Command> command)
    {
        for (var number = 1; number < 20_000; number++)
        {
            if (_driver.ApplyAs(principal, command(number)) is { Status: not CommandStatus.Ok } rejection)
            {
                Assert.EndsWith("QuotaExceeded", rejection.Status.ToString(), StringComparison.Ordinal);
                return (number, rejection);
            }
        }

        throw new InvalidOperationException("No quota stopped the commands.");
    }
}
