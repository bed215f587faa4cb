using FsCheck;
using FsCheck.Fluent;
using Ordo.Primitives;

namespace Ordo.StateMachine.Tests;

/// <summary>Random commands within their limits, and random damage.</summary>
internal static class Generators
{
    private const string NameCharacters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._:-";

    /// <summary>For FsCheck: a seed decides about the whole command.</summary>
    public static Gen<CommandEnvelope> Envelopes { get; } =
        Gen.Choose(0, int.MaxValue).Select(seed => Envelope(new SeededRandom((ulong)seed)));

    public static CommandEnvelope Envelope(SeededRandom random)
    {
        var origin = new Origin(new MemberId((int)random.Between(1, MemberId.Max)), Number(random), Number(random));
        var lowest = Number(random);
        SessionPlace? session = random.Chance(0.5)
            ? new SessionPlace(Number(random), lowest + (ulong)random.Below(2000), lowest)
            : null;
        var command = Command(random);
        var clockMs = command.Level > FeatureLevel.First ? random.Between(0, CommandCodec.MaxTimeMs) : 0;
        var kind = (PrincipalKind)random.Below(4);
        var principal = new Principal(kind, kind >= PrincipalKind.Token ? Number(random) : 0);
        var timeMs = random.Between(0, CommandCodec.MaxTimeMs);
        return new CommandEnvelope(origin, timeMs, session, command, clockMs, principal);
    }

    /// <summary>Some bytes changed, cut or added; sometimes none.</summary>
    public static byte[] Damaged(SeededRandom random, byte[] bytes)
    {
        var damaged = bytes.ToList();
        for (var times = random.Below(4); times > 0; times--)
        {
            var at = random.Below(damaged.Count + 1);
            switch (random.Below(4))
            {
                case 0:
                    damaged.Insert(at, (byte)random.NextBits());
                    break;
                case 1 when at < damaged.Count:
                    damaged.RemoveAt(at);
                    break;
                case 2 when at < damaged.Count:
                    damaged.RemoveRange(at, damaged.Count - at);
                    break;
                default:
                    if (at < damaged.Count)
                    {
                        damaged[at] ^= (byte)(1 << random.Below(8));
                    }

                    break;
            }
        }

        return [.. damaged];
    }

    private static Command Command(SeededRandom random) =>
        random.Below(24) switch
        {
            0 => new NextCommand(
                Name(random),
                (int)random.Between(1, SequenceRules.MaxCount),
                random.Chance(0.5),
                random.Chance(0.5) ? Key(random) : null
            ),
            1 => new CreateSequenceCommand(
                Name(random),
                (long)(random.NextBits() >> (1 + random.Below(63))),
                random.Between(1, SequenceRules.MaxStep),
                random.Chance(0.5) ? random.Between(RequestKey.MinRetentionMs, RequestKey.MaxRetentionMs) : null
            ),
            2 => new RemoveSequenceCommand(Name(random)),
            3 => new SetKeyRetentionCommand(
                Name(random),
                random.Between(RequestKey.MinRetentionMs, RequestKey.MaxRetentionMs)
            ),
            4 => new OpenSessionCommand(),
            5 => new CloseSessionCommand(Number(random)),
            6 => new RaiseLevelCommand(FeatureLevel.Known),
            7 => new SetTopicCommand(
                Name(random),
                new TopicLimits(
                    Offset(random),
                    Offset(random),
                    random.Between(0, CommandCodec.MaxTimeMs),
                    random.Chance(0.5)
                ),
                random.Chance(0.5)
            ),
            8 => new RemoveTopicCommand(Name(random)),
            9 => new MoveReaderCommand(
                Name(random),
                Name(random),
                random.Chance(0.2) ? 0 : Offset(random),
                random.Chance(0.5)
            ),
            10 => new SkipMessageCommand(Name(random), Offset(random)),
            11 => new CheckpointPartCommand(Name(random), random.NextBits(), random.Below(int.MaxValue), Bytes(random)),
            12 => new SealCheckpointCommand(
                Name(random),
                random.NextBits(),
                1 + random.Below(int.MaxValue),
                Offset(random)
            ),
            13 => new SetAccessCommand(
                Name(random),
                random.Chance(0.5)
                    ? default
                    : Enumerable.Range(0, AccessUser.DigestBytes).Select(_ => (byte)random.NextBits()).ToArray(),
                [
                    .. Enumerable
                        .Range(0, random.Below(4))
                        .Select(_ => new AccessRule(
                            (Right)(1 + random.Below(3)),
                            random.Chance(0.3) ? "" : Name(random)
                        )),
                ],
                random.Chance(0.2)
            ),
            14 when random.Chance(0.3) => new ReleaseCommand(random.Chance(0.5) ? "" : Name(random))
            {
                AllowNew = true,
            },
            14 => new ReleaseCommand(
                random.Chance(0.2) ? "" : Name(random),
                Advance: random.Chance(0.5) ? 0 : Offset(random)
            ),
            15 => new ReleaseCommand(Name(random))
            {
                Numbers = [.. Enumerable.Range(0, 1 + random.Below(3)).Select(_ => Key(random))],
            },
            16 => new CreateRegisterCommand(
                Name(random),
                "№ {yyyy}-{id:000}",
                new PeriodRule(PeriodKind.Year, random.Chance(0.5) ? 101 : 701),
                random.Chance(0.5),
                Offset(random) - 1,
                random.Chance(0.5) ? random.Between(RequestKey.MinRetentionMs, RequestKey.MaxRetentionMs) : null,
                random.Chance(0.5) ? null : new Dictionary<string, long> { ["2026"] = Offset(random), ["2027"] = 0 }
            ),
            17 => new SetFormatCommand(Name(random), $"{Name(random)[..1]}{{yy}}{{id}}"),
            18 => new IssueCommand(
                Name(random),
                PeriodRule.FirstDate.AddDays(random.Below(36_000)),
                1 + random.Below(RegisterCommand.MaxCount),
                random.Chance(0.5) ? Key(random) : null
            ),
            19 => new VoidNumberCommand(Name(random), Key(random), "Papierstau, 2. Versuch: ©"),
            20 => new ClosePeriodCommand(Name(random), "2026", random.Chance(0.5)),
            21 => new ArchiveCommand(Name(random), random.Chance(0.5) ? "" : "2026", random.NextBits()),
            22 => new SetQuotasCommand(
                new Quotas(random.Between(0, 1L << 40), random.Between(0, 1L << 40)),
                random.Chance(0.5)
            ),
            _ => new PublishCommand(
                Name(random),
                [
                    .. Enumerable
                        .Range(0, 1 + random.Below(5))
                        .Select(_ => new MessageContent(Bytes(random), random.Chance(0.5) ? "" : Key(random))),
                ],
                random.Chance(0.5),
                random.Chance(0.5) ? Key(random) : null
            ),
        };

    private static long Offset(SeededRandom random) => (long)Math.Min(Number(random), long.MaxValue);

    private static byte[] Bytes(SeededRandom random) =>
        [.. Enumerable.Range(0, random.Below(20)).Select(_ => (byte)random.NextBits())];

    /// <summary>1 and above, of any length.</summary>
    private static ulong Number(SeededRandom random) => (random.NextBits() >> (1 + random.Below(63))) + 1;

    private static string Name(SeededRandom random) =>
        Text(random, SequenceName.MaxLength, () => NameCharacters[random.Below(NameCharacters.Length)]);

    private static string Key(SeededRandom random) =>
        Text(random, RequestKey.MaxLength, () => (char)random.Between('!', '~'));

    private static string Text(SeededRandom random, int maxLength, Func<char> character) =>
        string.Concat(
            Enumerable.Range(0, random.Chance(0.1) ? maxLength : 1 + random.Below(20)).Select(_ => character())
        );
}
