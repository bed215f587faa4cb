using Ordo.Primitives;

namespace Ordo.StateMachine.Tests;

/// <summary>Provides valid commands of every kind for the tests of the encoding.</summary>
internal static class CommandSamples
{
    private const long MaxInt64 = long.MaxValue;
    private const ulong MaxUInt64 = ulong.MaxValue;
    private const long MaxTimeMs = CommandCodec.MaxUnixTimeMs;
    private const string Text = "Zürich № 7";

    private static readonly string Name = "AZaz09._:-".PadRight(ResourceNameRules.MaxLength, 'n');
    private static readonly string Key = "!".PadRight(IdempotencyKeyRules.MaxLength, '~');
    private static readonly byte[] Hash = [.. Enumerable.Repeat(byte.MaxValue, LeaseRules.PasswordHashLength)];
    private static readonly ConnectionWrite Write = new(MaxInt64, MaxInt64);
    private static readonly AclEntry[] Acl = [AclEntry.Open, new(NodePermissions.Read, Name, Name)];

    /// <summary>The generator uses only small values and short names.</summary>
    private static Command[] LargestCommands =>
        [
            new NextIdsCommand(Name, SequenceRules.MaxIdsPerCommand, IdempotencyKey: Key),
            NextGroupTests.ForKeys(Name, Key, Key),
            new CreateSequenceCommand(Name, MaxInt64, SequenceRules.MaxStep, IdempotencyKeyRules.MaxRetentionMs),
            new AdvanceSequenceCommand(Name, Key, Text),
            Resume.Omitted(Name, MaxInt64),
            Resume.After(Name, Key, Key),
            Resume.Unused(Name),
            new AcknowledgeResponsesCommand(MaxUInt64, MaxUInt64),
            new SetBudgetsCommand(MemoryBudget.MaxBytes, DiskBudget.MaxBytes),
            new CreateRegisterCommand(
                Name,
                "№ {yyyy}-{id:000}",
                new PeriodRule(PeriodKind.Year, 701),
                StartId: MaxInt64 - 1,
                IdempotencyKeyRetentionMs: IdempotencyKeyRules.MaxRetentionMs,
                StartIdsByPeriodName: new Dictionary<string, long> { ["2026"] = MaxInt64 - 1, ["2027"] = 0 }
            ),
            new ChangeFormatCommand(Name, "{series}/{yy}{q}{id}{mod97}", "2027-Q1"),
            new IssueNumbersCommand(Name, PeriodRule.MaxDocumentDate, RegisterCommand.MaxNumbersPerCommand, Key),
            new IssueNumbersCommand(Name, PeriodRule.MinDocumentDate, Reference: Text),
            new VoidNumberCommand(Name, "", Text, MaxInt64),
            new CreateTopicCommand(Name, new TopicRetention(MaxInt64, MaxInt64, MaxTimeMs)),
            new UpdateRetentionCommand(Name, MaxInt64, MaxInt64, MaxTimeMs),
            new TrimTopicCommand(Name, MaxInt64, MaxUInt64),
            new PublishCommand(
                Name,
                [new(Hash, Key, new Dictionary<string, string> { [Name] = Text, ["empty"] = "" }), new(default)],
                CreateIfMissing: false,
                Key,
                ExpectedOffset: MaxInt64
            ),
            new CreateConsumerCommand(Name, Name, new TopicStart.At(new(MaxUInt64, MaxInt64))),
            new MoveConsumerCommand(Name, Name, new TopicStart.Since(long.MinValue)),
            new ReplayDeadLettersCommand(Name, Name, MaxInt64),
            new DeadLetterCommand(Name, Name, new(MaxUInt64, MaxInt64 - 1), new(int.MaxValue, Text), "dead"),
        ];

    /// <summary>The simulator creates these kinds of commands in other places than its generator.</summary>
    private static Command[] OtherKinds =>
        [
            new BatchCommand([new(new NextIdsCommand("a"), new SessionRequestId(1, 2, 1))]),
            new ChangeConfigurationCommand(MaxUInt64, Hash),
            new CreateLeaseCommand(LeaseRules.MinTtlMs),
            new CreateLeaseCommand(LeaseRules.MaxTtlMs, Hash),
            new GrantLeaseWithIdCommand(LeaseRules.MinRandomId, LeaseRules.MaxTtlMs, Hash),
            new RenewLeasesCommand([1, MaxUInt64]),
            new ResumeLeaseCommand(MaxInt64, Hash, LeaseRules.MaxTtlMs, MaxUInt64),
            new DeleteLeaseCommand(1),
            new DeleteLeaseCommand(MaxInt64, Write),
            new RevokeLeaseCommand(MaxInt64),
            new ExpireLeaseCommand(MaxInt64, MaxInt64),
            new AcquireLockCommand("a", 1),
            new AcquireLockCommand(Name, MaxInt64, true, LockRules.MaxHolders, Text, LockRules.MaxHoldAtLeastMs),
            new ReleaseLockCommand(Name, MaxInt64),
            new WithdrawLockClaimCommand(Name, MaxInt64, MaxInt64),
            new SweepLocksCommand(),
            new DeleteLockReservationsCommand(Name),
            new SweepTreeCommand(),
            new UpdateTreeCommand([new CheckNode("/a", int.MinValue, MaxInt64)], AclIdentity.Anyone),
            new UpdateUserCommand(Name) { ExpectedRules = [new(Permission.Read, Name)] },
            new UpdateTreeCommand([new SetNodeAcl("/a", Acl, int.MinValue)], AclIdentity.Anyone),
            new UpdateTreeCommand(
                [
                    new CreateNode("/Zürich", Hash, NodeLifetime.Ttl, IsSequential: true, long.MinValue, Acl),
                    new CreateNode("/a", null),
                    new SetNodeData("/a", [], int.MaxValue),
                    new CheckNode("/a", int.MinValue),
                    new DeleteNode("/a"),
                ],
                new AclIdentity([Name, "u:h"], uint.MaxValue, true),
                MaxInt64,
                Write
            ),
        ];

    /// <summary>Returns generated commands, and handwritten ones for what the generator does not produce.</summary>
    public static List<CommandEnvelope> Create()
    {
        var driver = new StateMachineDriver();
        var workload = new RandomWorkload(driver, (ulong)TestSeed.Get());
        var samples = new List<CommandEnvelope>();
        for (ulong number = 1; number <= 5000; number++)
        {
            var (command, session, principal) = workload.ApplyNext().Request;
            var origin = new Origin(new MemberId(1), 1, number);
            samples.Add(new(origin, driver.ClusterTimeMs, session, command, driver.WallClockMs, principal));
        }

        var smallest = new CommandEnvelope(new Origin(new MemberId(1), 1, 1), 0, null, new CreateSessionCommand());
        samples.AddRange(LargestCommands.Concat(OtherKinds).Select(command => smallest with { Command = command }));
        samples.Add(
            new CommandEnvelope(
                new Origin(new MemberId(MemberId.MaxValue), MaxUInt64, MaxUInt64),
                MaxTimeMs,
                new SessionRequestId(MaxUInt64, MaxUInt64, MaxUInt64, Nonce: MaxUInt64),
                new NextIdsCommand(Name) { Fence = new CommandFence(Name, MaxInt64) },
                MaxTimeMs,
                new Principal(PrincipalKind.Certificate, MaxUInt64)
            )
        );
        return samples;
    }
}
