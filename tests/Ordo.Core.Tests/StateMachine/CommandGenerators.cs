using System.Security.Cryptography;
using FsCheck;
using FsCheck.Fluent;
using Ordo.Primitives;

namespace Ordo.StateMachine.Tests;

/// <summary>Generates random valid commands, and randomly corrupts bytes.</summary>
internal static class CommandGenerators
{
    private const string NameCharacters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._:-";

    /// <summary>An FsCheck generator that derives each command from a single seed.</summary>
    public static Gen<CommandEnvelope> EnvelopeGenerator { get; } =
        Gen.Choose(0, int.MaxValue).Select(seed => NextEnvelope(new SeededRandom((ulong)seed)));

    public static CommandEnvelope NextEnvelope(SeededRandom random)
    {
        var origin = new Origin(
            new MemberId((int)random.NextInRange(1, MemberId.MaxValue)),
            NextPositiveUInt64(random),
            NextPositiveUInt64(random)
        );
        var lowestPending = NextPositiveUInt64(random);
        SessionRequestId? session = random.NextBool(0.5)
            ? new SessionRequestId(NextPositiveUInt64(random), lowestPending + (ulong)random.Next(2000), lowestPending)
            : null;
        var command = random.Next(5) switch
        {
            0 => NextLeaseOrLockCommand(random),
            1 => NextTreeCommand(random),
            _ => NextCommand(random),
        };
        if (random.NextBool(0.2))
        {
            command = command with { Fence = new CommandFence(NextName(random), NextPositiveUInt64(random)) };
        }

        var wallClockMs = random.NextInRange(0, CommandCodec.MaxUnixTimeMs);
        var kind = (PrincipalKind)random.Next(4);
        var principal = new Principal(kind, kind >= PrincipalKind.Token ? NextPositiveUInt64(random) : 0);
        var timeMs = random.NextInRange(0, CommandCodec.MaxUnixTimeMs);
        return new CommandEnvelope(origin, timeMs, session, command, wallClockMs, principal);
    }

    /// <summary>
    /// Returns a copy with up to three random insertions, deletions, truncations or bit flips. The copy can be
    /// unchanged.
    /// </summary>
    public static byte[] CorruptBytes(SeededRandom random, byte[] bytes)
    {
        var corrupted = bytes.ToList();
        for (var mutations = random.Next(4); mutations > 0; mutations--)
        {
            var index = random.Next(corrupted.Count + 1);
            switch (random.Next(4))
            {
                case 0:
                    corrupted.Insert(index, (byte)random.NextUInt64());
                    break;
                case 1 when index < corrupted.Count:
                    corrupted.RemoveAt(index);
                    break;
                case 2 when index < corrupted.Count:
                    corrupted.RemoveRange(index, corrupted.Count - index);
                    break;
                default:
                    if (index < corrupted.Count)
                    {
                        corrupted[index] ^= (byte)(1 << random.Next(8));
                    }

                    break;
            }
        }

        return [.. corrupted];
    }

    private static Command NextCommand(SeededRandom random) =>
        random.Next(30) switch
        {
            0 => new NextIdsCommand(
                NextName(random),
                (int)random.NextInRange(1, SequenceRules.MaxIdsPerCommand),
                random.NextBool(0.5),
                random.NextBool(0.5) ? NextIdempotencyKey(random) : null
            ),
            1 => new CreateSequenceCommand(
                NextName(random),
                (long)(random.NextUInt64() >> (1 + random.Next(63))),
                random.NextInRange(1, SequenceRules.MaxStep),
                random.NextBool(0.5)
                    ? random.NextInRange(IdempotencyKeyRules.MinRetentionMs, IdempotencyKeyRules.MaxRetentionMs)
                    : null
            ),
            2 when random.NextInRange(0, 3) == 0 => new SetAutoCreateCommand(IsEnabled: random.NextInRange(0, 2) > 0),
            2 => new DeleteSequenceCommand(NextName(random), Purge: random.Next(2) == 0),
            3 => new SetKeyRetentionCommand(
                NextName(random),
                random.NextInRange(IdempotencyKeyRules.MinRetentionMs, IdempotencyKeyRules.MaxRetentionMs)
            ),
            4 => new CreateSessionCommand(),
            5 when random.NextBool(0.5) => new AcknowledgeResponsesCommand(
                NextPositiveUInt64(random),
                NextPositiveUInt64(random)
            ),
            5 => new DeleteSessionCommand(NextPositiveUInt64(random)),
            6 => new RaiseFeatureLevelCommand(OrdoModules.MaxFeatureLevel),
            7 => new CreateTopicCommand(
                NextName(random),
                new TopicRetention(
                    NextPositiveInt64(random),
                    NextPositiveInt64(random),
                    random.NextInRange(0, CommandCodec.MaxUnixTimeMs),
                    random.NextBool(0.5)
                )
            ),
            8 => new DeleteTopicCommand(NextName(random)),
            9 or >= 26 => NextConsumerCommand(random),
            10 => new SkipMessageCommand(NextName(random), NextPositiveInt64(random)),
            11 => new CheckpointPartCommand(
                NextName(random),
                random.NextUInt64(),
                random.Next(int.MaxValue),
                NextBytes(random)
            ),
            12 => new SealCheckpointCommand(
                NextName(random),
                random.NextUInt64(),
                1 + random.Next(int.MaxValue),
                NextPositiveInt64(random)
            ),
            13 => NextUserCommand(random),
            14 => random.Next(4) switch
            {
                0 => new ResumeNewNamesCommand(),
                1 => new AdvanceSequenceCommand(
                    NextName(random),
                    NextIdempotencyKey(random),
                    random.NextBool(0.5) ? "" : "Übernahme"
                ),
                2 => Resume.Unused(NextName(random)),
                _ => Resume.Omitted(NextName(random), random.NextBool(0.5) ? null : NextPositiveInt64(random) - 1),
            },
            15 when random.NextBool(0.5) => Resume.EarlierBatch(NextName(random), NextIdempotencyKey(random)),
            15 => Resume.After(NextName(random), NextIdempotencyKey(random), NextIdempotencyKey(random)),
            16 when random.NextBool(0.5) => new CreateRegisterCommand(
                NextName(random),
                "{series}-{yy}{ww}-{id}{luhn}",
                new PeriodRule(PeriodKind.Week),
                MaxLength: random.NextBool(0.5) ? 0 : 16
            ),
            16 => new CreateRegisterCommand(
                NextName(random),
                "№ {yyyy}-{id:000}",
                new PeriodRule(PeriodKind.Year, random.NextBool(0.5) ? 101 : 701),
                random.NextBool(0.5),
                NextPositiveInt64(random) - 1,
                random.NextBool(0.5)
                    ? random.NextInRange(IdempotencyKeyRules.MinRetentionMs, IdempotencyKeyRules.MaxRetentionMs)
                    : null,
                random.NextBool(0.5)
                    ? null
                    : new Dictionary<string, long> { ["2026"] = NextPositiveInt64(random), ["2027"] = 0 }
            ),
            17 => new ChangeFormatCommand(
                NextName(random),
                "{series}/{yy}{q}{id}{mod97}",
                random.NextBool(0.5) ? "" : "2027-Q1"
            ),
            18 => new IssueNumbersCommand(
                NextName(random),
                PeriodRule.MinDocumentDate.AddDays(random.Next(36_000)),
                1 + random.Next(RegisterCommand.MaxNumbersPerCommand),
                random.NextBool(0.5) ? NextIdempotencyKey(random) : null,
                random.NextBool(0.5) ? "" : $"B-{random.Next(100)}",
                random.NextBool(0.5) ? null : "Auftrag № 7"
            ),
            19 when random.NextBool(0.5) => new VoidNumberCommand(
                NextName(random),
                "",
                "jam",
                NextPositiveInt64(random)
            ),
            19 => new VoidNumberCommand(NextName(random), NextIdempotencyKey(random), "Papierstau, 2. Versuch: ©"),
            20 => new ClosePeriodCommand(NextName(random), "2026", random.NextBool(0.5)),
            21 when random.NextBool(0.3) => new ExpireSequenceKeysCommand(NextName(random)),
            21 when random.NextBool(0.5) => new ExpireTopicKeysCommand(NextName(random)),
            21 => new TrimRegisterCommand(NextName(random), "2026"),
            22 => new SetBudgetsCommand(
                random.NextInRange(0, MemoryBudget.MaxBytes),
                random.NextInRange(0, DiskBudget.MaxBytes),
                random.NextBool(0.5)
            ),
            23 => new TrimTopicCommand(NextName(random), NextPositiveInt64(random), random.NextUInt64()),
            24 => new UpdateRetentionCommand(
                NextName(random),
                random.NextBool(0.5) ? NextPositiveInt64(random) : null,
                random.NextBool(0.5) ? NextPositiveInt64(random) : null,
                random.NextBool(0.5) ? random.NextInRange(0, CommandCodec.MaxUnixTimeMs) : null,
                random.NextBool(0.5) ? random.NextBool(0.5) : null
            ),
            25 => new NextIdsForKeysCommand(
                NextName(random),
                [.. Enumerable.Range(0, 1 + random.Next(5)).Select(_ => NextIdempotencyKey(random))],
                random.NextBool(0.5)
            ),
            _ => new PublishCommand(
                NextName(random),
                [
                    .. Enumerable
                        .Range(0, 1 + random.Next(5))
                        .Select(_ => new MessageContent(
                            NextBytes(random),
                            random.NextBool(0.5) ? "" : NextIdempotencyKey(random),
                            random.NextBool(0.5) ? null : NextHeaders(random)
                        )),
                ],
                random.NextBool(0.5),
                random.NextBool(0.5) ? NextIdempotencyKey(random) : null,
                random.NextBool(0.5) ? NextPositiveInt64(random) : null
            ),
        };

    private static Dictionary<string, string> NextHeaders(SeededRandom random) =>
        new() { [NextName(random)] = "Zürich", [NextName(random)] = "" };

    private static Command NextUserCommand(SeededRandom random)
    {
        var name = NextName(random);
        var tokenHash = random.NextBool(0.5) ? [] : SHA256.HashData(NextBytes(random));
        var rules = Enumerable
            .Range(0, 1 + random.Next(3))
            .Select(_ => new AccessRule((Permission)(1 + random.Next(3)), random.NextBool(0.3) ? "" : NextName(random)))
            .ToList();
        int? quotaPercent = random.NextBool(0.5) ? null : 1 + random.Next(100);
        return random.Next(3) switch
        {
            0 => new CreateUserCommand(name, tokenHash, rules, quotaPercent),
            1 => new UpdateUserCommand(name, tokenHash, random.NextBool(0.5) ? null : rules, quotaPercent),
            _ => new DeleteUserCommand(name),
        };
    }

    private static Command NextConsumerCommand(SeededRandom random)
    {
        var (topic, name) = (NextName(random), NextName(random));
        var ackId = new AckId(NextPositiveUInt64(random), NextPositiveInt64(random));
        var attempts = new DeliveryAttempts(random.Next(int.MaxValue), random.NextBool(0.5) ? "" : "Zürich");
        TopicStart start = random.Next(3) switch
        {
            0 => new TopicStart.At(new TopicCursor(random.NextUInt64(), NextPositiveInt64(random) - 1)),
            1 => new TopicStart.Last(NextPositiveInt64(random) - 1),
            _ => new TopicStart.Since((long)random.NextUInt64()),
        };
        return random.Next(7) switch
        {
            0 => new CreateConsumerCommand(topic, name, start),
            1 => new MoveConsumerCommand(topic, name, start),
            2 => new DeleteConsumerCommand(topic, name),
            3 => new ReplayDeadLettersCommand(topic, name, random.NextBool(0.5) ? null : ackId.Offset),
            4 => new AcknowledgeCommand(topic, name, ackId),
            5 => new RecordAttemptsCommand(topic, name, ackId, attempts),
            _ => new DeadLetterCommand(topic, name, ackId, attempts, "dead-letters"),
        };
    }

    private static Command NextLeaseOrLockCommand(SeededRandom random)
    {
        var lease = NextPositiveUInt64(random);
        var ttlMs = random.NextInRange(LeaseRules.MinTtlMs, LeaseRules.MaxTtlMs);
        var passwordHash = SHA256.HashData(NextBytes(random));
        return random.Next(12) switch
        {
            0 => new CreateLeaseCommand(ttlMs, random.NextBool(0.5) ? passwordHash : null),
            1 => new RenewLeasesCommand([.. Enumerable.Range(0, 1 + random.Next(5)).Select(_ => random.NextUInt64())]),
            2 => new ResumeLeaseCommand(lease, passwordHash, ttlMs, random.NextUInt64()),
            3 => new DeleteLeaseCommand(lease, NextConnectionWrite(random)),
            4 => new RevokeLeaseCommand(lease),
            5 => new ExpireLeaseCommand(lease, NextPositiveUInt64(random)),
            6 => new ReleaseLockCommand(NextName(random), lease),
            7 => new WithdrawLockClaimCommand(NextName(random), lease, NextPositiveUInt64(random)),
            8 => new GrantLeaseWithIdCommand(LeaseRules.MinRandomId + (lease >> 2), ttlMs, passwordHash),
            9 => new SweepLocksCommand(),
            10 => new DeleteLockReservationsCommand(NextName(random)),
            _ => new AcquireLockCommand(
                NextName(random),
                lease,
                random.NextBool(0.5),
                1 + random.Next(LockRules.MaxHolders),
                random.NextBool(0.5) ? "" : "Zürich",
                random.NextBool(0.5) ? 0 : random.NextInRange(1, LockRules.MaxHoldAtLeastMs)
            ),
        };
    }

    private static Command NextTreeCommand(SeededRandom random)
    {
        if (random.NextBool(0.1))
        {
            return new SweepTreeCommand();
        }

        TreeOperation[] operations = random.NextBool(0.2)
            ? [new SetNodeAcl("/" + NextName(random), NextAcl(random), (int)random.NextUInt64())]
            : [.. Enumerable.Range(0, random.Next(4)).Select(_ => NextTreeOperation(random))];
        var identity = new AclIdentity(
            [.. Enumerable.Range(0, random.Next(3)).Select(_ => NextName(random))],
            random.NextBool(0.5) ? (uint)random.NextUInt64() : null,
            random.NextBool(0.5)
        );
        return new UpdateTreeCommand(operations, identity, NextPositiveUInt64(random) - 1, NextConnectionWrite(random));
    }

    private static TreeOperation NextTreeOperation(SeededRandom random)
    {
        var path = "/Zürich/" + NextName(random);
        var data = random.NextBool(0.8) ? NextBytes(random) : null;
        var version = (int)random.NextUInt64();
        return random.Next(4) switch
        {
            0 => new DeleteNode(path, version),
            1 => new SetNodeData(path, data, version),
            2 => new CheckNode(path, version),
            _ => new CreateNode(
                path,
                data,
                (NodeLifetime)random.Next(4),
                random.NextBool(0.5),
                (long)random.NextUInt64(),
                random.NextBool(0.5) ? NextAcl(random) : null
            ),
        };
    }

    private static AclEntry[] NextAcl(SeededRandom random) =>
        [
            .. Enumerable
                .Range(0, random.Next(3))
                .Select(_ => new AclEntry((NodePermissions)random.Next(32), NextName(random), NextName(random))),
        ];

    private static ConnectionWrite? NextConnectionWrite(SeededRandom random) =>
        random.NextBool(0.5) ? new ConnectionWrite(NextPositiveUInt64(random), NextPositiveUInt64(random)) : null;

    private static long NextPositiveInt64(SeededRandom random) =>
        (long)Math.Min(NextPositiveUInt64(random), long.MaxValue);

    private static byte[] NextBytes(SeededRandom random) =>
        [.. Enumerable.Range(0, random.Next(20)).Select(_ => (byte)random.NextUInt64())];

    /// <summary>Returns a positive number with a random bit length.</summary>
    private static ulong NextPositiveUInt64(SeededRandom random) => (random.NextUInt64() >> (1 + random.Next(63))) + 1;

    private static string NextName(SeededRandom random) =>
        NextText(random, ResourceNameRules.MaxLength, () => NameCharacters[random.Next(NameCharacters.Length)]);

    private static string NextIdempotencyKey(SeededRandom random) =>
        NextText(random, IdempotencyKeyRules.MaxLength, () => (char)random.NextInRange('!', '~'));

    private static string NextText(SeededRandom random, int maxLength, Func<char> nextCharacter) =>
        string.Concat(
            Enumerable.Range(0, random.NextBool(0.1) ? maxLength : 1 + random.Next(20)).Select(_ => nextCharacter())
        );
}
