using Ordo.Primitives;
using Ordo.Simulation;
using Ordo.StateMachine;

namespace Ordo.Fuzzer.Targets;

/// <summary>A short log of valid commands and the resulting state. Targets derive their seeds from it.</summary>
internal sealed class SampleLog
{
    private const int GeneratedLogCount = 40;
    private const int GeneratedLogLength = 25;
    private const long TtlMs = 5000;

    private SampleLog() => Append(new RaiseFeatureLevelCommand(OrdoModules.MaxFeatureLevel));

    public OrdoState State { get; } = new(CounterModule.Modules);

    public List<CommandEnvelope> Entries { get; } = [];

    public static IEnumerable<SampleLog> CreateAll() =>
        [
            CreateWithLocks(),
            CreateWithTree(),
            CreateWithRegisters(),
            CreateWithRetainedKeys(),
            CreateWithFullBudget(),
            CreateWithTopic(),
            CreateWithConsumers(),
            CreateWithReservations(),
            CreateWithUsers(),
            CreateWithBatches(),
            .. Enumerable.Range(1, GeneratedLogCount).Select(Generate),
        ];

    /// <summary>Returns the origin that the next command needs if member 1 has sent all commands so far.</summary>
    public static Origin GetNextOrigin(OrdoState state)
    {
        var member = new MemberId(1);
        return new Origin(member, Incarnation: 1, state.GetLastAppliedCommandId(member).Number + 1);
    }

    /// <summary>Uses the simulator's generator, which covers everything except leases, locks and the tree.</summary>
    private static SampleLog Generate(int seed)
    {
        var log = new SampleLog();
        var generator = new CommandGenerator(new SeededRandom((ulong)seed), new NumberUniquenessChecker())
        {
            IsOnlyWorkload = true,
        };
        while (log.Entries.Count < GeneratedLogLength)
        {
            var (command, session, principal) = generator.GenerateNextRequest(log.State);
            if (command is not IncrementCounterCommand) // Only the simulator has this command.
            {
                generator.RecordOpenedSession(command, log.Append(command, session, principal));
            }
        }

        return log;
    }

    private static SampleLog CreateWithLocks()
    {
        var log = new SampleLog();
        ulong[] leases = [log.GrantLease(), log.GrantLease(), log.GrantLease(), log.GrantLease()];
        foreach (var lease in leases)
        {
            log.Append(new AcquireLockCommand("job", lease, Enqueue: true));
        }

        log.Append(new WithdrawLockClaimCommand("job", leases[3], log.State.Position));
        log.Append(new DeleteLeaseCommand(leases[3]));
        log.Append(new ReleaseLockCommand("job", leases[0]));
        log.Append(new RenewLeasesCommand(leases));
        log.Append(new ExpireLeaseCommand(leases[0], log.State.Position));
        log.Append(new RevokeLeaseCommand(leases[1]));

        var passwordHash = new byte[LeaseRules.PasswordHashLength];
        var resumable = log.Append(new CreateLeaseCommand(TtlMs, passwordHash)).GetPayload<GrantedLease>().LeaseId;
        log.Append(new ResumeLeaseCommand(resumable, passwordHash, TtlMs, log.State.Position));
        log.Append(new GrantLeaseWithIdCommand(LeaseRules.MinRandomId, TtlMs, passwordHash));
        return log;
    }

    private static SampleLog CreateWithTree()
    {
        var log = new SampleLog();
        var lease = log.GrantLease();
        TreeOperation[][] transactions =
        [
            [new CreateNode("/a", [1]), new CreateNode("/a/b", null, NodeLifetime.Ephemeral, IsSequential: true)],
            [new CreateNode("/c", [], NodeLifetime.Container), new CreateNode("/c/d", [])],
            [new CreateNode("/e", [], NodeLifetime.Ttl, TtlMs: TtlMs)],
            [new CheckNode("/a", 0), new SetNodeData("/a", [2]), new DeleteNode("/c/d")],
            [new CheckNode("/a", ExpectedCreatedPosition: log.State.Position + 1)],
            [new SetNodeAcl("/a", [new AclEntry(NodePermissions.Read, "ip", "10.0.0.0/8")])],
        ];
        foreach (var operations in transactions)
        {
            log.Append(new UpdateTreeCommand(operations, AclIdentity.Anyone, lease));
        }

        log.Append(new SweepTreeCommand());
        return log;
    }

    public static SampleLog CreateWithRegisters()
    {
        var log = new SampleLog();
        var date = new DateOnly(2026, 5, 1);
        var yearly = PeriodRule.Parse("year", "01-01");
        log.Append(new CreateRegisterCommand("a", "{series}-{yyyy}-{id}", yearly));
        log.Append(new IssueNumbersCommand("a", date, Count: 2, IdempotencyKey: "key") { Series = "X" });
        log.Append(new VoidNumberCommand("a", "X-2026-1", "typo"));
        log.Append(new AdvanceSequenceCommand("a", "Y-2026-41", "import"));
        log.Append(new VoidNumberCommand("a", "Y-2026-7", "typo"));
        log.Append(new ResumeSequenceCommand("a", new ResumeEvidence.UsedNumbers(["X-2026-5"], HasMore: true)));
        log.Append(new ResumeSequenceCommand("a", new ResumeEvidence.UsedNumbers(["X-2026-7"])));
        log.Append(new ResumeNewNamesCommand());
        log.Append(new ChangeFormatCommand("a", "{series}/{yyyy}/{id}"));
        log.Append(new CreateRegisterCommand("b", "{yy}-{id:000}", yearly));
        log.Append(new IssueNumbersCommand("b", date, Reference: "order-1"));
        log.Append(new ChangeFormatCommand("b", "B{yyyy}/{id}"));
        log.Append(new ClosePeriodCommand("b", "2026"));
        log.Append(new TrimRegisterCommand("b", "2026"));
        log.Append(new ClosePeriodsCommand("a", "2026"));
        return log;
    }

    /// <summary>Ends with a retry, after the keys of a closed period have prevented its trim.</summary>
    private static SampleLog CreateWithRetainedKeys()
    {
        var log = new SampleLog();
        var date = new DateOnly(2026, 5, 1);
        log.Append(new CreateRegisterCommand("a", "{series}-{yyyy}-{id}", new PeriodRule(PeriodKind.Year)));
        log.Append(new IssueNumbersCommand("a", date, Count: 2, IdempotencyKey: "key") { Series = "X" });
        log.Append(new SetKeyRetentionCommand("a", IdempotencyKeyRules.MinRetentionMs));
        log.Append(new IssueNumbersCommand("a", date, Count: 4, IdempotencyKey: "key-1") { Series = "X" });
        log.Append(new IssueNumbersCommand("a", date, Count: 2, IdempotencyKey: "key-2") { Series = "Y" });
        log.Append(new VoidNumberCommand("a", "X-2026-2", "typo"));
        log.Append(new VoidNumberCommand("a", "Y-2026-1", "typo"));
        log.Append(new ClosePeriodCommand("a", "2026"));
        log.Append(new TrimRegisterCommand("a", "2026"));
        log.Append(new IssueNumbersCommand("a", date, Count: 2, IdempotencyKey: "key") { Series = "X" });
        return log;
    }

    /// <summary>Ends with rejected requests, and with the commands that free space.</summary>
    private static SampleLog CreateWithFullBudget()
    {
        var log = new SampleLog();
        var date = new DateOnly(2026, 5, 1);
        log.Append(new CreateRegisterCommand("a", "{id}", new PeriodRule(PeriodKind.None)));
        log.Append(new IssueNumbersCommand("a", date, IdempotencyKey: "key"));
        log.Append(new CreateTopicCommand("t", default));
        log.Append(new NextIdsCommand("b", IdempotencyKey: "key"));
        log.Append(
            new NextGroupCommand([new NextIdsCommand("b", 1, true, "key"), new NextIdsCommand("b", 1, true, "new")])
        );
        log.Append(ChangeConfigurationCommand.Create(log.State, new byte[1]));
        log.Append(new SetBudgetsCommand(log.State.Quotas.Memory.UsedBytes, log.State.Quotas.Disk.UsedBytes));
        log.Append(new IssueNumbersCommand("a", date));
        log.Append(new VoidNumberCommand("a", "1", "typo"));
        log.Append(new ExpireSequenceKeysCommand("b"));
        log.Append(new ExpireTopicKeysCommand("t"));
        return log;
    }

    private static SampleLog CreateWithTopic()
    {
        var log = new SampleLog();
        var message = new MessageContent(new byte[1]);
        log.Append(new CreateTopicCommand("t", new TopicRetention(MaxAgeMs: TtlMs)));
        log.Append(new PublishCommand("t", [message, message, message], IdempotencyKey: "key"));
        log.Append(new CreateConsumerCommand("t", "reader", TopicStart.Oldest));
        log.Append(new TrimTopicCommand("t", BeforeOffset: 2));
        return log;
    }

    /// <summary>Ends during a replay, with a recorded attempt.</summary>
    private static SampleLog CreateWithConsumers()
    {
        var log = new SampleLog();
        var message = new MessageContent(new byte[1], Headers: new Dictionary<string, string> { ["h"] = "v" });
        var attempts = new DeliveryAttempts(Count: 2, "error");
        log.Append(new PublishCommand("t", [message, message, message], IdempotencyKey: "key"));
        log.Append(new CreateConsumerCommand("t", "c", TopicStart.Oldest));
        log.Append(new DeleteConsumerCommand("t", "c"));
        log.Append(new CreateConsumerCommand("t", "c", new TopicStart.Last(1)));
        log.Append(new MoveConsumerCommand("t", "c", new TopicStart.Since(1)));
        log.Append(new AcknowledgeCommand("t", "c", FetchAckId()));
        log.Append(new DeadLetterCommand("t", "c", FetchAckId(), attempts, "dead"));
        log.Append(new ReplayDeadLettersCommand("t", "c"));
        log.Append(new RecordAttemptsCommand("t", "c", FetchAckId(), attempts));
        return log;

        AckId FetchAckId() => log.State.Consumers.Fetch("t", "c")!.SelectDeliveries(limit: 1).AckId!.Value;
    }

    private static SampleLog CreateWithReservations()
    {
        var log = new SampleLog();
        var lease = log.GrantLease();
        log.Append(new AcquireLockCommand("kept", lease, HoldAtLeastMs: TtlMs));
        log.Append(new AcquireLockCommand("deleted", lease, HoldAtLeastMs: TtlMs));
        log.Append(new AcquireLockCommand("swept", lease, HoldAtLeastMs: 2));
        log.Append(new DeleteLeaseCommand(lease));
        log.Append(new AcquireLockCommand("kept", log.GrantLease(), Enqueue: true));
        log.Append(new DeleteLockReservationsCommand("deleted"));
        log.Append(new SweepLocksCommand());
        return log;
    }

    private static SampleLog CreateWithUsers()
    {
        var log = new SampleLog();
        var create = new CreateUserCommand("app", TokenHash: default, [new(Permission.Read, "a")]);
        var identity = new IdentityBinding("https://issuer", "ordo", "sub", "ada");
        log.Append(new CreateUserCommand("root", TokenHash: default, [new(Permission.Admin, "")]));
        log.Append(create);
        log.Append(create);
        log.Append(new UpdateUserCommand("app", new byte[AccessUser.TokenHashLength]));
        log.Append(new UpdateUserCommand("app", Rules: [new(Permission.Write, "/a")], QuotaPercent: 20));
        byte[] nextHash = [1, .. new byte[AccessUser.TokenHashLength - 1]];
        log.Append(new UpdateUserCommand("app", nextHash) { KeepsOldTokens = true, Bind = identity });
        log.Append(new UpdateUserCommand("app") { KeepsOldTokens = false, Unbind = identity });
        log.Append(new DeleteUserCommand("app"));
        log.Append(create);
        return log;
    }

    /// <summary>Ends with retries, after the lock of their fence has been released.</summary>
    private static SampleLog CreateWithBatches()
    {
        var log = new SampleLog();
        log.Append(new CreateRegisterCommand("a", "{id}", new PeriodRule(PeriodKind.None)));
        var session = log.Append(new CreateSessionCommand()).GetPayload<OpenedSession>().SessionId;
        var lease = log.GrantLease();
        var fence = new CommandFence("job", log.State.Position + 1);
        BatchItem[] items =
        [
            new(new AcquireLockCommand("job", lease)),
            new(new NextIdsCommand("b") { Fence = fence }, new SessionRequestId(session, 1, 1)),
            new(new PublishCommand("t", [new MessageContent(new byte[1])], IdempotencyKey: "key") { Fence = fence }),
            new(new IssueNumbersCommand("a", new DateOnly(2026, 5, 1), IdempotencyKey: "key")),
            new(new ReleaseLockCommand("job", lease)),
        ];
        log.Append(new BatchCommand(items));
        log.Append(new BatchCommand(items[1..]));
        return log;
    }

    private ulong GrantLease() => Append(new CreateLeaseCommand(TtlMs)).GetPayload<GrantedLease>().LeaseId;

    private CommandResult Append(Command command, SessionRequestId? session = null, Principal principal = default)
    {
        var timeMs = State.ClusterTimeMs + 1;
        Entries.Add(new CommandEnvelope(GetNextOrigin(State), timeMs, session, command, timeMs, principal));
        return State.Apply(CommandTarget.Encode(Entries[^1])).Result;
    }
}
