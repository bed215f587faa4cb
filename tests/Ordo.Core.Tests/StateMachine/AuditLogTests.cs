using System.Security.Cryptography;
using System.Text;
using Ordo.Primitives;

namespace Ordo.StateMachine.Tests;

/// <summary>Tests that each administrative change has exactly one record, which no client can forge or erase.</summary>
public sealed class AuditLogTests
{
    private const string Log = AuditRules.TopicName;

    private static readonly MessageContent[] Messages = [new(new byte[1]), new(new byte[1])];

    /// <summary>The production modules, with small segments.</summary>
    private static readonly ModuleSet Modules = OrdoModules.Default.WithLimits(
        new StateLimits { MinSegmentBytes = 1000 }
    );

    /// <summary>The commands that need the admin permission, but that members send on their own.</summary>
    private static readonly CommandDefinition[] MemberCommands =
    [
        SetBudgetsCommand.Definition,
        RaiseFeatureLevelCommand.Definition,
        ExpireLeaseCommand.Definition,
        WithdrawLockClaimCommand.Definition,
        SweepLocksCommand.Definition,
        SweepTreeCommand.Definition,
    ];

    private readonly HashSet<CommandDefinition> _recordedCommands = [];
    private StateMachineDriver _driver = new(new OrdoState(Modules));

    private OrdoState State => _driver.State;

    [Fact]
    public void Every_command_that_needs_an_admin_is_recorded_and_ordinary_use_is_not()
    {
        ChangeSequences();
        ChangeTopics();
        ChangeLocksAndCluster();

        var unrecorded = Modules
            .Commands.Where(definition => definition.RequiredPermission == Permission.Admin)
            .Except(_recordedCommands)
            .Except(MemberCommands);

        // ChangeConfigurationTests covers the remaining command, which carries its own record.
        Assert.Equal([ChangeConfigurationCommand.Definition.Kind], unrecorded.Select(definition => definition.Kind));
    }

    [Fact]
    public void Repeated_and_rejected_commands_leave_no_record()
    {
        Command[] commands =
        [
            new CreateUserCommand("root", default, [new(Permission.Admin, "")]),
            new UpdateUserCommand("root", QuotaPercent: 50),
            new CreateSequenceCommand("a"),
            new AdvanceSequenceCommand("a", "7"),
            new SetKeyRetentionCommand("a", 5000),
            new CreateRegisterCommand("r", "R{id}", new PeriodRule(PeriodKind.None)),
            new AdvanceSequenceCommand("r", "R7"),
            new VoidNumberCommand("r", "R3", "unused"),
            new ClosePeriodCommand("r", "all"),
            new ClosePeriodsCommand("r", "all"),
            new TrimRegisterCommand("r", "all"),
            new CreateTopicCommand("t", default),
            new UpdateRetentionCommand("t", MaxMessages: 5),
            new DeleteTopicCommand("t"),
            new SetAutoCreateCommand(IsEnabled: false),
            new ExpireSequenceKeysCommand("keyed"),
            new ExpireTopicKeysCommand("events"),
            new TrimTopicCommand("events", 2),
            new CreateRegisterCommand("f", "A{yyyy}-{id}", new PeriodRule(PeriodKind.Year)),
            new ChangeFormatCommand("f", "B{yyyy}-{id}"),
        ];
        _driver.Apply(new NextIdsCommand("keyed", IdempotencyKey: "k"));
        _driver.Apply(new PublishCommand("events", Messages, IdempotencyKey: "k"));

        Assert.All(commands, command =>
        {
            var count = Read().Count;
            _driver.ApplyAs(new Principal(PrincipalKind.Token, 999), command);
            _driver.Apply(command with { Fence = new CommandFence("lost", 1) });
            Assert.Empty(Read().Skip(count));

            _driver.Apply(command);
            _driver.WallClockMs++;
            _driver.Apply(command);
            Assert.Single(Read().Skip(count));
        });
    }

    [Fact]
    public void Change_that_keeps_the_hash_of_the_state_is_recorded()
    {
        // A search of about a second has found this prefix. Both users' rows have the same Hash64.
        const string CollidingPrefix = "jVrRaFezZuLdt8N77Oive.";
        CreateUser("root", Permission.Admin);
        _driver.Apply(new CreateUserCommand("intern", default, [new(Permission.Read, "reports.monthly.archive.")]));
        var hash = HashUsers();

        Require(
            new UpdateUserCommand("intern", Rules: [new(Permission.Admin, ""), new(Permission.Admin, CollidingPrefix)]),
            "user.update"
        );

        Assert.Equal(hash, HashUsers());

        ulong HashUsers()
        {
            List<ISnapshotPart> parts = [];
            State.Registry.Modules.OfType<AccessTable>().Single().CaptureSnapshot(parts);
            var writer = new StateSnapshotWriter(sink: null);
            parts.ForEach(part => part.WriteTo(writer));
            return writer.RecordHashSum;
        }
    }

    [Fact]
    public void Changes_to_a_closed_period_are_recorded_as_such()
    {
        _driver.Apply(new CreateRegisterCommand("r", "{yy}-{id}", new PeriodRule(PeriodKind.Year)));
        _driver.Apply(new IssueNumbersCommand("r", new DateOnly(2026, 1, 1)));
        _driver.Apply(new ClosePeriodCommand("r", "2026"));

        Require(new VoidNumberCommand("r", "26-1", "late"), "number.void");
        Require(new AdvanceSequenceCommand("r", "26-5"), "sequence.advance");
        Require(Resume.After("r", "26-9"), "sequence.resume");

        Assert.All(Read()[^3..], record => Assert.Equal(("closedPeriod", "2026"), record.Details[^1]));
        Assert.Contains(("suspended", "false"), Read()[^1].Details);

        // This also closes the earlier periods that were never used.
        Require(new ClosePeriodsCommand("r", "2026"), "sequence.close");
        Assert.Equal([("throughPeriod", "2026"), ("issued", "0")], Read()[^1].Details);
        Require(new AdvanceSequenceCommand("r", "25-5"), "sequence.advance");
        Assert.Equal(("closedPeriod", "2025"), Read()[^1].Details[^1]);
    }

    [Fact]
    public void Resumed_register_is_not_said_to_have_skipped_numbers()
    {
        _driver.Apply(new CreateRegisterCommand("r", "R{id}", new PeriodRule(PeriodKind.None)));
        Restore();

        Require(new ResumeSequenceCommand("r", new ResumeEvidence.Omitted(1000)), "sequence.resume");

        Assert.Equal([("suspended", "true")], Read()[^1].Details);
    }

    [Fact]
    public void Stored_response_is_no_change_and_its_replay_leaves_no_record()
    {
        var session = _driver.OpenSession();
        var disable = new SetAutoCreateCommand(IsEnabled: false);
        _driver.Apply(disable, new SessionRequestId(session, 1, 1));
        _driver.Apply(disable, new SessionRequestId(session, 2, 1));
        Require(new SetAutoCreateCommand(IsEnabled: true), "cluster.update");

        Assert.True(_driver.Apply(disable, new SessionRequestId(session, 1, 1)).IsReplayed);
        Assert.Equal(["false", "true"], Read().Select(record => record.Details[0].Value));
    }

    [Fact]
    public void Void_by_ID_is_recorded_with_its_number_which_a_restore_needs()
    {
        _driver.Apply(new CreateRegisterCommand("r", "R-{id:000}", new PeriodRule(PeriodKind.None)));
        _driver.Apply(new IssueNumbersCommand("r", new DateOnly(2026, 1, 1), Count: 2));

        Require(new VoidNumberCommand("r", "", "jam", Id: 2), "number.void");

        Assert.Equal([("number", "R-002"), ("reason", "jam")], Read()[^1].Details);
    }

    [Fact]
    public void Record_has_the_same_bytes_on_every_member()
    {
        _driver.NextIds("a");
        _driver.WallClockMs = 1_700_000_000_120;
        _driver.ApplyAs(Principal.Anonymous, new AdvanceSequenceCommand("a", "7", "Zürich \"<\\"));

        var page = State.Topics.ReadPage(Log, State.Topics.Resolve(Log, TopicStart.Oldest))!;
        var message = Assert.Single(page.Messages);
        Assert.Equal("application/json", message.ContentType);
        Assert.Equal(
            """{"time":"2023-11-14T22:13:20.120Z","user":"(anonymous)","action":"sequence.advance","name":"a","""
                + "\"details\":"
                + """{"from":"2","through":"7","skipped":"6","reason":"Z\u00FCrich \u0022\u003C\\"}}""",
            Encoding.UTF8.GetString(message.Data.Span)
        );
        Assert.Equal(_driver.WallClockMs, Assert.Single(Read()).TimeMs);
    }

    [Fact]
    public void Records_contain_no_token_hash_and_no_ID_of_an_ACL()
    {
        _driver.ChangeTree(new CreateNode("/a", [1]));
        _driver.ChangeTree(new SetNodeAcl("/a", [new(NodePermissions.Create, "digest", "bob:c2VjcmV0")]));
        _driver.Apply(new CreateUserCommand("root", SHA256.HashData("old"u8), [new(Permission.Admin, "")]));
        _driver.Apply(new UpdateUserCommand("root", SHA256.HashData("new"u8)));

        Assert.Equal(["node.update-acl", "user.create", "user.update"], Read().Select(record => record.Action));
        Assert.Equal([("permissions", "admin *"), ("token", "set")], Read().SelectMany(record => record.Details));
    }

    [Fact]
    public void Reader_of_a_sequence_sees_who_purged_it_but_not_a_user_with_its_name()
    {
        CreateUser("root", Permission.Admin);
        var reader = CreateUser("inv", Permission.Read, "inv");
        var fired = CreateUser("fired", Permission.Admin, "inv");
        _driver.NextIds("inv", count: 41);
        _driver.ApplyAs(fired, new DeleteSequenceCommand("inv", Purge: true));
        _driver.RevokeUser("fired");
        _driver.Apply(new CreateSequenceCommand("inv"));

        var history = Read(new AuditQuery("inv"), reader);
        Assert.Equal(
            ["fired sequence.purge", "(system) sequence.create"],
            history.Select(record => $"{record.User} {record.Action}")
        );
        Assert.Equal(("last", "41"), Assert.Single(history[0].Details));
        Assert.Single(Read(new AuditQuery("inv", "user.")));
        Assert.Empty(Read(new AuditQuery("inv", "user."), reader));
        Assert.Null(State.Audit.ReadPage(reader, new AuditQuery("root"), limit: 1));
        Assert.Null(State.Audit.ReadPage(fired, new AuditQuery("inv"), limit: 1));
    }

    [Theory]
    [InlineData(Permission.Read, "", false)]
    [InlineData(Permission.Write, "", false)]
    [InlineData(Permission.Admin, "__", false)]
    [InlineData(Permission.Admin, Log + "s", false)]
    [InlineData(Permission.Read, Log, true)]
    [InlineData(Permission.Admin, "", true)]
    public void Whole_log_needs_its_own_permission(Permission permission, string prefix, bool isAllowed)
    {
        CreateUser("root", Permission.Admin);
        var user = CreateUser("user", permission, prefix);

        Assert.Equal(isAllowed, State.Audit.ReadPage(user, new AuditQuery(), limit: 1) is not null);
        Assert.Equal(isAllowed, State.AccessControl.IsAllowed(user, Permission.Read, Log));
    }

    [Fact]
    public void Change_whose_record_does_not_fit_is_rejected_unless_a_cluster_admin_sends_it()
    {
        var root = CreateUser("root", Permission.Admin);
        var tenant = CreateUser("tenant", Permission.Admin, "a");
        _driver.ApplyAs(tenant, new CreateSequenceCommand("a"));
        Assert.Equal(1, State.Quotas.GetUsage(QuotaResource.Audit, State.FindUser(tenant)).RecordCount);
        Assert.Equal(default, State.Quotas.GetUsage(QuotaResource.Messages));
        _driver.SetDiskBudget(State.Quotas.Disk.UsedBytes);
        var hash = State.ComputeHashExcludingApplyProgress();

        Assert.Equal(QuotaResource.Audit, _driver.ApplyAs(tenant, new DeleteSequenceCommand("a")).ExhaustedResource);
        Assert.Equal(CommandStatus.Ok, _driver.ApplyAs(tenant, new CreateSequenceCommand("a")).Status);
        Assert.Equal(hash, State.ComputeHashExcludingApplyProgress());

        _driver.SenderPrincipal = root;
        Require(new DeleteSequenceCommand("a"), "sequence.delete");
        Assert.Equal(State.Hash, State.Reload().Hash);
    }

    [Fact]
    public void No_valid_command_writes_or_shortens_the_log()
    {
        Func<string, Command>[] factories =
        [
            name => new PublishCommand(name, Messages),
            name => new BatchCommand([new(new PublishCommand(name, Messages))]),
            name => new DeadLetterCommand("t", "c", new(1, 1), new(1, ""), name),
            name => new CreateTopicCommand(name, default),
            name => new DeleteTopicCommand(name),
            name => new TrimTopicCommand(name, 2),
            name => new UpdateRetentionCommand(name, MaxMessages: 1),
            name => new UpdateRetentionCommand(name, MaxBytes: 1),
            name => new UpdateRetentionCommand(name, MaxAgeMs: AuditRules.MinRetentionMs - 1),
        ];

        Assert.All(factories, create =>
        {
            Assert.NotNull(create(Log).Validate());

            // The encoder rejects the name, so it is patched into the bytes of a valid command.
            var bytes = _driver.EncodeCommand(new Origin(new MemberId(1), 1, 1), create("X_audit"));
            bytes[bytes.AsSpan().IndexOf("X_audit"u8)] = (byte)'_';
            Assert.Throws<MalformedCommandException>(() => State.Apply(bytes));
        });
    }

    [Fact]
    public void Restore_keeps_the_records_and_adds_its_own()
    {
        Require(new CreateSequenceCommand("a"), "sequence.create");
        Restore();

        var records = Read();
        Assert.Equal(["sequence.create", "cluster.restore"], records.Select(record => record.Action));
        Assert.Equal(("backupTime", "2023-11-14T22:13:20.000Z"), Assert.Single(records[1].Details));
        Assert.Empty(State.Topics.List("", limit: 10));
        Assert.Equal(0, State.Topics.Count);
        State.VerifyHistory();
    }

    [Fact]
    public void Queries_find_exactly_the_retained_records_across_expiry_compaction_and_restarts()
    {
        var seed = TestSeed.Get();
        var random = new SeededRandom((ulong)seed);
        string[] names = ["a", "b", "c"];
        Array.ForEach(names, name => _driver.NextIds(name));
        Require(new CreateTopicCommand("first", default), "topic.create");
        Assert.Null(State.Audit.FindHistoryStartMs(State.ClusterTimeMs));
        List<(long Offset, string Name, long TimeMs)> model = [];
        for (var step = 0; step < 300; step++)
        {
            // A long pause empties the log. Records expire a little late, so none may be exactly at the age limit.
            _driver.ClusterTimeMs += (step % 200 == 0 ? 200 : random.Next(3)) * (AuditRules.MinRetentionMs * 7 / 720);
            var nowMs = _driver.WallClockMs = _driver.ClusterTimeMs;
            model.RemoveAll(record => record.TimeMs + AuditRules.MinRetentionMs < nowMs);
            model.Add((step + 2, names[random.Next(names.Length)], nowMs));
            _driver.Apply(new AdvanceSequenceCommand(model[^1].Name, $"{step + 2}"));
            if (random.NextBool(0.05))
            {
                State.CompactHistory();
                _driver = _driver.Restart();
                State.VerifyHistory();
            }

            var query = new AuditQuery(
                random.NextBool(0.5) ? "" : names[random.Next(names.Length)],
                SinceMs: random.NextBool(0.5) ? 0 : model[random.Next(model.Count)].TimeMs + random.Next(2),
                IsDescending: random.NextBool(0.5)
            );
            var expected = model
                .Where(record => (query.Name is "" || record.Name == query.Name) && record.TimeMs >= query.SinceMs)
                .OrderBy(record => query.IsDescending ? -record.Offset : record.Offset);
            var actual = Read(query, limit: random.NextBool(0.5) ? 1000 : 1 + random.Next(5))
                .Select(record => (record.Offset, record.Name, record.TimeMs));
            Assert.True(expected.SequenceEqual(actual), $"seed {seed}, step {step}: {query}");
            if (model[0].Offset > 2)
            {
                Assert.Equal(model[0].TimeMs, State.Audit.FindHistoryStartMs(nowMs));
            }
        }

        _driver.ClusterTimeMs += 2 * AuditRules.MinRetentionMs;
        _driver.NextIds();
        Assert.Empty(Read());
        Assert.NotNull(State.Audit.FindHistoryStartMs(State.ClusterTimeMs));
        Assert.Equal(default, State.Quotas.GetUsage(QuotaResource.Audit));
    }

    private void ChangeSequences()
    {
        Require(new CreateRegisterCommand("r", "A{yyyy}-{id}", new PeriodRule(PeriodKind.Year)), "sequence.create");
        Require(new ChangeFormatCommand("r", "R{yyyy}-{id}"), "sequence.update");
        Require(new IssueNumbersCommand("r", new DateOnly(2026, 1, 1)));
        Require(new VoidNumberCommand("r", "R2026-1", "unused"), "number.void");
        Require(new ClosePeriodCommand("r", "2026"), "sequence.close");
        Require(new ClosePeriodCommand("r", "2026", IsClosed: false), "sequence.reopen");
        Require(new ClosePeriodsCommand("r", "2026"), "sequence.close");
        Require(new TrimRegisterCommand("r", "2026"), "sequence.trim");
        Require(new DeleteSequenceCommand("r"), "sequence.delete");
        Require(new DeleteSequenceCommand("r", Purge: true, ExpectedLastUseMs: 0), "sequence.purge");
        Require(new NextIdsCommand("a", IdempotencyKey: "k"));
        Require(new SetKeyRetentionCommand("a", 5000), "sequence.update");
        Require(new ExpireSequenceKeysCommand("a"), "sequence.expire-keys");
        Require(new AdvanceSequenceCommand("a", "5"), "sequence.advance");
        Restore();
        Require(Resume.After("a", "9"), "sequence.resume");
        Require(new ResumeNewNamesCommand(), "cluster.resume");
    }

    private void ChangeTopics()
    {
        Require(new CreateTopicCommand("t", default), "topic.create");
        Require(new PublishCommand("t", Messages, IdempotencyKey: "k"));
        Require(new CreateConsumerCommand("t", "c", TopicStart.Oldest));
        Require(new MoveConsumerCommand("t", "c", new TopicStart.Last(0)), "consumer.update");
        Require(new DeleteConsumerCommand("t", "c"), "consumer.delete");
        Require(new UpdateRetentionCommand("t", MaxMessages: 5), "topic.update");
        Require(new ExpireTopicKeysCommand("t"), "topic.expire-keys");
        Require(new TrimTopicCommand("t", 2), "topic.trim");
        Require(new DeleteTopicCommand("t"), "topic.delete");
    }

    private void ChangeLocksAndCluster()
    {
        var lease = _driver.GrantLease();
        Require(new AcquireLockCommand("job", lease, HoldAtLeastMs: 5000));
        Require(new ReleaseLockCommand("job", lease));
        Require(new DeleteLockReservationsCommand("job"), "lock.delete-reservations");
        Require(new RevokeLeaseCommand(lease), "lease.revoke");
        Require(new DeleteLeaseCommand(_driver.GrantLease()));
        Require(new SetAutoCreateCommand(IsEnabled: false), "cluster.update");
        _driver.SenderPrincipal = CreateUser("root", Permission.Admin);
        Require(new CreateUserCommand("shop", default, [new(Permission.Write, "")]), "user.create");
        Require(new UpdateUserCommand("shop", QuotaPercent: 10), "user.update");
        var conditional = new UpdateUserCommand("shop", QuotaPercent: 20)
        {
            ExpectedRules = [new(Permission.Write, "")],
        };
        Require(conditional, "user.update");
        Require(new DeleteUserCommand("shop"), "user.delete");
    }

    /// <summary>Applies a command that must succeed, and must add one record with the action or else none.</summary>
    private void Require(Command command, string? action = null)
    {
        var count = Read().Count;
        Assert.Equal(CommandStatus.Ok, _driver.Apply(command).Status);
        Assert.Equal(action, Read().Skip(count).SingleOrDefault()?.Action);
        if (action is not null)
        {
            _recordedCommands.Add(command.GetDefinition());
        }
    }

    private void Restore()
    {
        State.PrepareForRestoredCluster([1], nowMs: 1_800_000_000_000);
        _driver = _driver.Restart();
    }

    private Principal CreateUser(string name, Permission permission, string prefix = "") =>
        _driver.CreateOrUpdateUserWithPermission(name, permission, prefix).TokenPrincipal;

    private List<AuditRecord> Read(AuditQuery? query = null, Principal? reader = null, int limit = 1000)
    {
        var records = new List<AuditRecord>();
        query ??= new AuditQuery();
        do
        {
            var page = State.Audit.ReadPage(reader ?? Principal.System, query, limit)!;
            Assert.InRange(page.Records.Count, 0, limit);
            records.AddRange(page.Records);
            query = query with { After = page.NextAfter };
        } while (query.After is not null);

        return records;
    }
}
