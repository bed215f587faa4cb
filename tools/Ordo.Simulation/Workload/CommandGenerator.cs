using System.Globalization;
using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>A generated command, with everything that its client puts into the envelope.</summary>
internal sealed record GeneratedRequest(Command Command, SessionRequestId? Session, Principal Principal);

/// <summary>Generates random commands of every kind, administrative ones included.</summary>
/// <remarks>
/// <para>Commands use few names, keys and dates, so that they collide. All names start with <see cref="Prefix"/>, which
/// keeps them apart from those of the clients that predict their results.</para>
/// <para>Permanent sequences are never removed, so <see cref="NumberUniquenessChecker"/> can require that they never repeat a
/// number. New permanent names and new dates keep appearing, so every backup misses some. Temporary sequences are
/// removed and created again with other settings.</para>
/// </remarks>
internal sealed class CommandGenerator
{
    public const string Prefix = "gen.";

    /// <summary>Every permanent register has daily periods, so the date of a number identifies its period.</summary>
    public const string PermanentPrefix = Prefix + "permanent.";

    private const int CommandsPerName = 250;
    private const int CommandsPerDay = 40;

    private static readonly DateOnly FirstDay = new(2026, 12, 20);
    private static readonly PeriodRule Daily = new(PeriodKind.Day);

    private readonly SeededRandom _random;
    private readonly NumberUniquenessChecker _uniquenessChecker;
    private readonly Func<OrdoState, Command>[] _weightedFactories;
    private readonly List<IssueNumbersCommand> _issueCommands = [];
    private readonly List<ulong> _sessions = [];
    private readonly List<Principal> _principals = [Principal.Anonymous];
    private int _generatedCount;

    public CommandGenerator(SeededRandom random, NumberUniquenessChecker uniquenessChecker)
    {
        (_random, _uniquenessChecker) = (random, uniquenessChecker);

        // A new kind of command needs one line here. A test fails while a kind is missing.
        (int Weight, Func<OrdoState, Command> Create)[] commands =
        [
            (8, _ => new NextIdsCommand(
                PickPlainSequenceName(),
                PickCount(),
                CreateIfMissing: _random.NextBool(0.8),
                PickOptionalKey()
            )),
            (2, _ => GenerateCreateSequence()),
            (2, _ => new RemoveSequenceCommand(PickTemporaryName())),
            (2, _ => new SetKeyRetentionCommand(PickSequenceName(), _random.NextInRange(1000, 5000))),
            (1, _ => new OpenSessionCommand()),
            (1, _ => new CloseSessionCommand(PickSessionId())),
            (1, GenerateRaiseFeatureLevel),
            (3, _ => GenerateSetAccess()),
            (1, GenerateSetQuotas),
            (5, _ => new PublishCommand(
                PickTopicName(),
                [new MessageContent(PickPayload())],
                IdempotencyKey: PickOptionalKey()
            )),
            (2, _ => new SetTopicCommand(PickTopicName(), PickRetention(), IsUpdate: _random.NextBool(0.7))),
            (1, _ => new RemoveTopicCommand(PickTopicName())),
            (1, _ => new SetConsumerOffsetCommand(
                PickTopicName(),
                Pick("a", "b"),
                _random.Next(9),
                AllowRewind: _random.NextBool(0.3)
            )),
            (1, state => GenerateForTopic(state, (name, last) => new SkipMessageCommand(name, last))),
            (3, _ => new CheckpointPartCommand(PickTopicName(), UploadId: 1, PartIndex: Pick(0, 0, 1), PickPayload())),
            (3, state =>
                GenerateForTopic(state, (name, last) => new SealCheckpointCommand(name, 1, Pick(1, 1, 2), last))
            ),
            (5, _ => GenerateCreateRegister()),
            (8, _ => new SetFormatCommand(PickRegisterName(), PickFormat())),
            (16, _ => GenerateIssueNumbers()),
            (10, GenerateVoidLastNumber),
            (3, state =>
                GenerateForPeriod(state, (name, period) => new ClosePeriodCommand(name, period, _random.NextBool(0.5)))
            ),
            (1, state => new ArchiveNumbersCommand(PickRegisterName(), "", state.Position - (ulong)_random.Next(2))),
            (1, state =>
                GenerateForPeriod(state, (name, period) => new ArchiveNumbersCommand(name, period, state.Position))
            ),
            (2, _ => GenerateSequenceFenceRelease()),
            (5, GeneratePeriodFenceRelease),
            (1, GenerateBulkFenceRelease),
        ];
        _weightedFactories = [.. commands.SelectMany(command => Enumerable.Repeat(command.Create, command.Weight))];
    }

    /// <summary>Whether a command is about a sequence or topic of the generator.</summary>
    public static bool IsGenerated(Command command)
    {
        return CommandPermissions.GetRequired(command).Name.StartsWith(Prefix, StringComparison.Ordinal)
            && command is not ReleaseFenceCommand;
    }

    public static string PickTopicName(SeededRandom random) => $"{Prefix}topic.{random.Next(2)}";

    public static string PickKey(SeededRandom random) => $"key-{random.Next(12)}";

    /// <summary>Generates a request.</summary>
    /// <param name="state">A recent state, from which arguments are chosen that are likely to be accepted.</param>
    public GeneratedRequest Next(OrdoState state)
    {
        _generatedCount++;
        var command = Pick(_weightedFactories)(state);
        var principal = _random.NextBool(0.25) ? PickClientPrincipal(state) : Principal.System;
        if (!IsGenerated(command) || !_random.NextBool(0.1))
        {
            return new GeneratedRequest(command, Session: null, principal);
        }

        var number = (ulong)_random.NextInRange(1, 6);
        return new GeneratedRequest(
            command,
            new SessionRequestId(PickSessionId(), number, _random.NextBool(0.1) ? number : 1),
            principal
        );
    }

    /// <summary>Notes the result of a request.</summary>
    public void OnResult(Command command, in CommandResult result)
    {
        if (command is OpenSessionCommand && result.Status == CommandStatus.Ok)
        {
            _sessions.Add(result.SessionId);
        }
    }

    private T Pick<T>(params T[] values) => values[_random.Next(values.Length)];

    /// <summary>The principal of a user that existed at some time. It may have been revoked since.</summary>
    private Principal PickClientPrincipal(OrdoState state)
    {
        if (state.Access.Users is { Count: > 0 } users)
        {
            var user = users[_random.Next(users.Count)];
            _principals.Add(Pick(user.TokenPrincipal, user.CertificatePrincipal));
        }

        return _random.NextBool(0.8) ? _principals[^1] : _principals[_random.Next(_principals.Count)];
    }

    /// <summary>Changes the quota for tables, but leaves enough for the clients that predict their results.</summary>
    private SetQuotasCommand GenerateSetQuotas(OrdoState state)
    {
        var tableBytes = _random.NextInRange(Quotas.Default.TableBytes / 2, Quotas.Default.TableBytes);
        return new SetQuotasCommand(state.Quotas.Current with { TableBytes = tableBytes }, _random.NextBool(0.5));
    }

    private int PickCount() => Pick(1, 1, 1, 1, 2, 3);

    private string? PickOptionalKey() => _random.NextBool(0.4) ? PickKey(_random) : null;

    private byte[] PickPayload() => new byte[Pick(1, 1, 20)];

    /// <summary>One of the generator's recent client sessions, or one that never exists.</summary>
    private ulong PickSessionId() =>
        _sessions.Count == 0 ? ulong.MaxValue : _sessions[Math.Max(0, _sessions.Count - 1 - _random.Next(3))];

    private string PickPermanentName(string kind)
    {
        var newest = _generatedCount / CommandsPerName;
        return $"{PermanentPrefix}{kind}{(_random.NextBool(0.6) ? newest : _random.Next(newest + 1))}";
    }

    /// <summary>A name that is a plain sequence at one time and a register at another.</summary>
    private string PickTemporaryName() => $"{Prefix}temporary.{_random.Next(2)}";

    private string PickPlainSequenceName() => _random.NextBool(0.8) ? PickPermanentName("ids") : PickTemporaryName();

    private string PickRegisterName() => _random.NextBool(0.75) ? PickPermanentName("register") : PickTemporaryName();

    private string PickSequenceName() => _random.NextBool(0.5) ? PickPlainSequenceName() : PickRegisterName();

    private string PickTopicName() => PickTopicName(_random);

    private string PickFormat() => Pick("A", "B", "C") + "-{yyyy}{MM}{dd}-{id:000}";

    private TopicRetention PickRetention() =>
        new(MaxMessages: Pick(0, 2, 10), MaxBytes: Pick(0, 200), MaxAgeMs: Pick(0, 1500), _random.NextBool(0.3));

    private CreateSequenceCommand GenerateCreateSequence() =>
        _random.NextBool(0.5)
            ? new CreateSequenceCommand(PickPermanentName("ids"))
            : new CreateSequenceCommand(PickTemporaryName(), Start: Pick(0, 1, 100), Step: Pick(1, 10));

    private CreateRegisterCommand GenerateCreateRegister()
    {
        if (_random.NextBool(0.6))
        {
            return new CreateRegisterCommand(PickPermanentName("register"), PickFormat(), Daily);
        }

        var rule = new PeriodRule(Pick(Enum.GetValues<PeriodKind>()));
        var starts = new Dictionary<string, long>
        {
            [rule.GetPeriodName(rule.GetPeriodStart(GetCurrentDate()))] = Pick(0, 7),
        };
        return new CreateRegisterCommand(
            PickTemporaryName(),
            PickFormat(),
            rule,
            IsChronological: _random.NextBool(0.5),
            Start: Pick(0, 1, 5),
            PeriodStartIds: _random.NextBool(0.3) ? starts : null
        );
    }

    private DateOnly GetCurrentDate() => FirstDay.AddDays(_generatedCount / CommandsPerDay);

    /// <summary>Mostly today's date, and sometimes a register and date that were in use at any earlier time.</summary>
    private (string Name, DateOnly Date) PickRegisterAndDate()
    {
        if (_issueCommands.Count == 0 || _random.NextBool(0.7))
        {
            return (PickRegisterName(), GetCurrentDate());
        }

        var earlier = _issueCommands[_random.Next(_issueCommands.Count)];
        return (earlier.Name, earlier.Date);
    }

    private IssueNumbersCommand GenerateIssueNumbers()
    {
        var (name, date) = PickRegisterAndDate();
        _issueCommands.Add(new IssueNumbersCommand(name, date, PickCount(), PickOptionalKey()));
        return _issueCommands[^1];
    }

    /// <summary>
    /// Voids the newest number of a period. A period without valid numbers can still change its format.
    /// </summary>
    private VoidNumberCommand GenerateVoidLastNumber(OrdoState state)
    {
        var (name, date) = PickRegisterAndDate();
        var register = state.Registers.Describe(name);
        var period = register?.Periods.FirstOrDefault(candidate => candidate.Name == GetPeriodName(register, date));
        return new VoidNumberCommand(name, period?.LastFormattedNumber ?? "1", "generated");
    }

    private Command GenerateForPeriod(OrdoState state, Func<string, string, Command> create)
    {
        var (name, date) = PickRegisterAndDate();
        return create(name, GetPeriodName(state.Registers.Describe(name), date));
    }

    private Command GenerateForTopic(OrdoState state, Func<string, long, Command> create)
    {
        var name = PickTopicName();
        return create(name, Math.Max(1, (state.Topics.Find(name)?.LastOffset ?? 0) - _random.Next(2)));
    }

    /// <summary>Only a member may raise the level further, because it knows which levels the others support.</summary>
    private static Command GenerateRaiseFeatureLevel(OrdoState state) =>
        state.Level.Current > FeatureLevel.Initial
            ? new RaiseFeatureLevelCommand(state.Level.Current)
            : new OpenSessionCommand();

    private SetAccessCommand GenerateSetAccess()
    {
        AccessRule[] rules = _random.NextBool(0.3)
            ? []
            : [new(Pick(Permission.Read, Permission.Write, Permission.Admin), Pick("", "", Prefix))];
        var digest = Enumerable.Repeat((byte)_random.Next(256), Pick(0, AccessUser.TokenHashBytes)).ToArray();
        return new SetAccessCommand(
            $"{Prefix}user.{_random.Next(3)}",
            digest,
            rules,
            OnlyIfNoUsers: _random.NextBool(0.1)
        )
        {
            QuotaPercent = Pick(0, 1),
        };
    }

    // The releases below are those of an operator whose records are correct. Every statement about a permanent
    // sequence is true, so a repeated number is the cluster's fault.

    private ReleaseFenceCommand GenerateSequenceFenceRelease()
    {
        if (_random.NextBool(0.4))
        {
            return _random.NextBool(0.7)
                ? new ReleaseFenceCommand(PickTemporaryName(), LastUsedId: Pick(0, 0, 3, 120))
                : new ReleaseFenceCommand(PickTemporaryName(), SkipCount: 5);
        }

        var name = PickPermanentName("ids");
        var last = _uniquenessChecker.GetLastIssued(name, date: default) + Pick(0, 0, 2);
        return new ReleaseFenceCommand(name, LastUsedId: last) { NeverUsed = last == 0 };
    }

    private ReleaseFenceCommand GeneratePeriodFenceRelease(OrdoState state)
    {
        var (name, date) = PickRegisterAndDate();
        var register = state.Registers.Describe(name);
        var period = GetPeriodName(register, date);
        var format = register?.Formats.Last(candidate => string.CompareOrdinal(candidate.From, period) <= 0).Format
            ?? PickFormat();
        var last = _uniquenessChecker.GetLastIssued(name, date) + Pick(0, 0, 0, 1);
        return new ReleaseFenceCommand(name)
        {
            LastUsedNumbers = [NumberFormat.Parse(format, Daily).GetTemplate(date).Format(last)],
        };
    }

    private ReleaseFenceCommand GenerateBulkFenceRelease(OrdoState state)
    {
        var register = PickRegisterName();
        return _random.Next(4) switch
        {
            0 when _uniquenessChecker.AreNewSequencesUpToDate(state) => new ReleaseFenceCommand("") { AllowNew = true },
            1 when _uniquenessChecker.AreNewPeriodsUpToDate(state, register) => new ReleaseFenceCommand(register)
            {
                AllowNew = true,
            },
            2 when _uniquenessChecker.IsBackupComplete => new ReleaseFenceCommand(""),
            3 => new ReleaseFenceCommand("", SkipCount: Math.Max(1, _uniquenessChecker.MaxIdsIssuedAfterBackup)),
            _ => GenerateSequenceFenceRelease(),
        };
    }

    private static string GetPeriodName(RegisterDescription? register, DateOnly date) =>
        register is null
            ? date.ToString("O", CultureInfo.InvariantCulture)
            : register.Rule.GetPeriodName(register.Rule.GetPeriodStart(date));
}
