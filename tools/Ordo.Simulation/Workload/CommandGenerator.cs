using System.Globalization;
using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// A generated command, together with the session request ID and the user identity with which the client sends it.
/// </summary>
internal sealed record GeneratedRequest(Command Command, SessionRequestId? SessionRequestId, Principal Principal);

/// <summary>Generates random commands of every kind, administrative ones included.</summary>
/// <remarks>
/// <para>
/// Commands use few names, keys and dates, so that they often affect the same data. All names start with
/// <see cref="GeneratedNamePrefix"/>. The prefix keeps these commands away from the data of the other clients, which
/// expect specific results.
/// </para>
/// <para>
/// Permanent sequences are never removed, so <see cref="NumberUniquenessChecker"/> can require that they never repeat a
/// number. The generator keeps introducing new permanent sequences and dates, so that some are missing from each
/// backup. Temporary sequences are removed and created again with other settings.
/// </para>
/// </remarks>
internal sealed partial class CommandGenerator
{
    public const string GeneratedNamePrefix = "gen.";

    /// <summary>
    /// The name prefix of the sequences and registers that the generator never removes. These registers restart their
    /// numbering every day, so a number's date identifies its numbering period.
    /// </summary>
    public const string PermanentNamePrefix = GeneratedNamePrefix + "permanent.";

    private const string PlainSequenceKind = "ids";
    private const string SeriesRegisterKind = "series";
    private const int CommandsPerNewName = 250;
    private const int CommandsPerDocumentDate = 40;

    private static readonly DateOnly FirstDocumentDate = new(2026, 12, 20);
    private static readonly PeriodRule DailyPeriodRule = new(PeriodKind.Day);

    private readonly SeededRandom _random;
    private readonly NumberUniquenessChecker _uniquenessChecker;
    private readonly Func<IStateView, Command>[] _weightedCommandFactories;
    private readonly List<IssueNumbersCommand> _generatedIssueNumbersCommands = [];
    private readonly List<ulong> _sessionIds = [];
    private readonly List<Principal> _principals = [Principal.Anonymous];
    private int _generatedRequestCount;

    public CommandGenerator(SeededRandom random, NumberUniquenessChecker uniquenessChecker)
    {
        (_random, _uniquenessChecker) = (random, uniquenessChecker);

        // Add a line here for each new kind of command. A test fails if a kind is missing.
        (int Weight, Func<IStateView, Command> Create)[] commands =
        [
            (8, _ => new NextIdsCommand(
                PickPlainSequenceName(),
                PickIdCount(),
                CreateIfMissing: _random.NextBool(0.8),
                PickOptionalIdempotencyKey()
            )),
            (2, _ => GenerateIdGroup()),
            (2, _ => GenerateDocumentGroup()),
            (2, _ => GenerateCreateSequence()),
            (2, _ => new DeleteSequenceCommand(PickTemporarySequenceName(), Purge: _random.NextBool(0.5))),
            (1, GenerateConditionalDeletion),
            (4, _ => new SetKeyRetentionCommand(PickSequenceName(), _random.NextInRange(1000, 5000))),
            (1, _ => new SetAutoCreateCommand(IsEnabled: !IsOnlyWorkload || _random.NextBool(0.7))),
            (1, _ => new CreateSessionCommand()),
            (1, _ => new DeleteSessionCommand(PickSessionId())),
            (1, _ => new AcknowledgeResponsesCommand(PickSessionId(), (ulong)_random.NextInRange(1, 6))),
            (1, GenerateRaiseFeatureLevel),
            (2, _ => GenerateCreateUser()),
            (2, _ => GenerateUpdateUser()),
            (1, _ => new DeleteUserCommand(PickUserName())),
            (1, _ => GenerateSetBudgets()),
            (1, _ => new IncrementCounterCommand()),
            (5, _ => new PublishCommand(
                PickTopicName(),
                [new MessageContent(PickPayload())],
                IdempotencyKey: PickOptionalIdempotencyKey()
            )),
            (2, state =>
                GenerateCommandNearTopicEnd(state, (name, last) =>
                    new PublishCommand(
                        name,
                        [new MessageContent(PickPayload())],
                        IdempotencyKey: PickOptionalIdempotencyKey(),
                        ExpectedOffset: last + 1
                    )
                )
            ),
            (1, _ => new CreateTopicCommand(PickTopicName(), PickRetention(), PickTopicKeyRetention())),
            (2, _ => GenerateUpdateRetention()),
            (1, _ => new DeleteTopicCommand(PickTopicName())),
            (7, GenerateConsumerCommand),
            (1, state => GenerateCommandNearTopicEnd(state, (name, last) => new TrimTopicCommand(name, last))),
            (5, _ => GenerateCreateRegister()),
            (2, _ => GenerateCreateRegisterWithRareSettings()),
            (10, _ => GenerateChangeFormat()),
            (20, _ => GenerateIssueNumbers()),
            (6, _ => GenerateRepeatedIssueNumbers()),
            (10, GenerateVoidLastNumberCommand),
            (3, GenerateCloseOrReopen),
            (4, GenerateTrimStep),
            (1, _ => new ExpireSequenceKeysCommand(PickSequenceName())),
            (1, _ => new ExpireTopicKeysCommand(PickTopicName())),
            (2, GenerateRaise),
            (8, GenerateResumeStep),
        ];
        _weightedCommandFactories =
        [
            .. commands.SelectMany(command => Enumerable.Repeat(command.Create, command.Weight)),
        ];
    }

    /// <summary>
    /// Whether the cluster receives only generated commands. The generator may then disable the automatic creation of
    /// sequences, on which the other simulated clients rely.
    /// </summary>
    public bool IsOnlyWorkload { get; set; }

    /// <summary>The largest memory budget that the generated commands set.</summary>
    public long MaxBudgetBytes { get; init; } = MemoryBudget.DefaultBytes;

    /// <summary>The largest disk budget that the generated commands set.</summary>
    public long MaxDiskBudgetBytes { get; init; } = DiskBudget.MaxBytes;

    /// <summary>Returns whether a command targets one of the sequences or topics that this generator uses.</summary>
    public static bool TargetsGeneratedName(Command command) =>
        command.TargetName.StartsWith(GeneratedNamePrefix, StringComparison.Ordinal);

    public static string PickTopicName(SeededRandom random) => $"{GeneratedNamePrefix}topic.{random.Next(2)}";

    public static string PickIdempotencyKey(SeededRandom random) => $"key-{random.Next(12)}";

    /// <summary>Generates a request.</summary>
    /// <param name="state">
    /// A recent state. The generator uses it to choose arguments that are likely to be accepted.
    /// </param>
    public GeneratedRequest GenerateNextRequest(IStateView state)
    {
        _generatedRequestCount++;
        var command = PickOneOf(_weightedCommandFactories)(state);
        var principal = _random.NextBool(0.25) ? PickClientPrincipal(state) : Principal.System;
        if (!TargetsGeneratedName(command) || !_random.NextBool(0.1))
        {
            return new GeneratedRequest(command, SessionRequestId: null, principal);
        }

        var number = (ulong)_random.NextInRange(1, 6);
        return new GeneratedRequest(
            command,
            new SessionRequestId(
                PickSessionId(),
                number,
                _random.NextBool(0.1) ? number : 1,
                Nonce: (ulong)_random.Next(2)
            ),
            principal
        );
    }

    /// <summary>Records the session ID if the command opened a session.</summary>
    public void RecordOpenedSession(Command command, in CommandResult result)
    {
        if (command is CreateSessionCommand && result.Status == CommandStatus.Ok)
        {
            _sessionIds.Add(result.GetPayload<OpenedSession>().SessionId);
        }
    }

    private T PickOneOf<T>(params T[] values) => values[_random.Next(values.Length)];

    /// <summary>
    /// Picks the identity of a current or former user. The cluster may no longer accept this identity.
    /// </summary>
    private Principal PickClientPrincipal(IStateView state)
    {
        if (state.AccessControl.Users is { Count: > 0 } users)
        {
            var user = users[_random.Next(users.Count)];
            Principal[] credentials =
            [
                user.TokenPrincipal,
                user.CertificatePrincipal,
                .. user.OldTokens.Select(token => token.Principal),
                .. user.Identities.Select(identity => identity.GetPrincipal("subject")),
            ];
            _principals.Add(PickOneOf(credentials));
        }

        return _random.NextBool(0.8) ? _principals[^1] : _principals[_random.Next(_principals.Count)];
    }

    /// <summary>Generates a command that may lower a budget below the current usage, or raise it again.</summary>
    private SetBudgetsCommand GenerateSetBudgets() =>
        new(
            _random.NextInRange(MaxBudgetBytes * 3 / 4, MaxBudgetBytes),
            _random.NextInRange(MaxDiskBudgetBytes * 3 / 4, MaxDiskBudgetBytes),
            OnlyIfLower: _random.NextBool(0.5)
        );

    private int PickIdCount() => PickOneOf(1, 1, 1, 1, 2, 3);

    private string? PickOptionalIdempotencyKey() => _random.NextBool(0.4) ? PickIdempotencyKey(_random) : null;

    private byte[] PickPayload() => new byte[PickOneOf(1, 1, 20)];

    /// <summary>
    /// Picks the ID of a recently opened client session. If none was opened yet, returns an ID that does not exist.
    /// </summary>
    private ulong PickSessionId() =>
        _sessionIds.Count == 0 ? ulong.MaxValue : _sessionIds[Math.Max(0, _sessionIds.Count - 1 - _random.Next(3))];

    private string PickPermanentSequenceName(string kind)
    {
        var newest = _generatedRequestCount / CommandsPerNewName;
        return $"{PermanentNamePrefix}{kind}{(_random.NextBool(0.6) ? newest : _random.Next(newest + 1))}";
    }

    /// <summary>
    /// Picks the name of a sequence that may be removed and created again. The same name can refer to a plain sequence
    /// at one time and to a register at another.
    /// </summary>
    private string PickTemporarySequenceName() => $"{GeneratedNamePrefix}temporary.{_random.Next(2)}";

    private string PickPlainSequenceName() =>
        _random.NextBool(0.8) ? PickPermanentSequenceName(PlainSequenceKind) : PickTemporarySequenceName();

    private string PickRegisterName() =>
        _random.Next(5) switch
        {
            0 => PickTemporarySequenceName(),
            1 => PickPermanentSequenceName(SeriesRegisterKind),
            _ => PickPermanentSequenceName("register"),
        };

    /// <summary>Picks a series if the register needs one. Two of the series differ only by case.</summary>
    private string PickSeries(string name) =>
        name.StartsWith(PermanentNamePrefix + SeriesRegisterKind, StringComparison.Ordinal)
            ? PickOneOf("N", "N", "n", "S-1")
            : "";

    private string PickSeriesFormat() => "{series}/" + PickNumberFormat() + PickOneOf("", "{luhn}", "-{mod97}");

    private string PickSequenceName() => _random.NextBool(0.5) ? PickPlainSequenceName() : PickRegisterName();

    private string PickTopicName() => PickTopicName(_random);

    private string PickNumberFormat() => PickOneOf("A", "B", "C") + "-{yyyy}{MM}{dd}-{id:000}";

    private TopicRetention PickRetention() =>
        new(MaxMessages: PickOneOf(0, 2, 10), MaxBytes: PickOneOf(0, 200), MaxAgeMs: PickOneOf(0, 1500));

    private long? PickTopicKeyRetention() => PickOneOf<long?>(null, 1000, 5000);

    private UpdateRetentionCommand GenerateUpdateRetention()
    {
        var (maxMessages, maxBytes, maxAgeMs) = PickRetention();
        return _random.NextBool(0.4)
            ? new(PickTopicName(), maxMessages)
            : new(PickTopicName(), maxMessages, maxBytes, maxAgeMs, PickTopicKeyRetention());
    }

    private DeleteSequenceCommand GenerateConditionalDeletion(IStateView state)
    {
        var name = PickTemporarySequenceName();
        var lastUseMs = _random.NextBool(0.5) ? state.Sequences.FindLastUseMs(name) : null;
        return new DeleteSequenceCommand(name, Purge: _random.NextBool(0.5), lastUseMs ?? 0);
    }

    private CreateSequenceCommand GenerateCreateSequence() =>
        _random.NextBool(0.5)
            ? new CreateSequenceCommand(PickPermanentSequenceName(PlainSequenceKind))
            : new CreateSequenceCommand(
                PickTemporarySequenceName(),
                StartId: PickOneOf(0, 1, 100),
                Step: PickOneOf(1, 10)
            );

    private ChangeFormatCommand GenerateChangeFormat() =>
        _random.NextBool(0.15)
            ? new(PickPermanentSequenceName(SeriesRegisterKind), PickSeriesFormat())
            : new(PickRegisterName(), PickNumberFormat());

    private CreateRegisterCommand GenerateCreateRegisterWithRareSettings() =>
        _random.Next(6) switch
        {
            0 => new(
                PickTemporarySequenceName(),
                "{yy}W{ww}-{id}",
                new PeriodRule(PeriodKind.Week),
                StartId: 7,
                MaxLength: 7
            ),
            1 => new(PickTemporarySequenceName(), "{yy}Q{q}/{MM}/{id}", new PeriodRule(PeriodKind.Quarter, 401)),
            _ => new(PickPermanentSequenceName(SeriesRegisterKind), PickSeriesFormat(), DailyPeriodRule),
        };

    private CreateRegisterCommand GenerateCreateRegister()
    {
        if (_random.NextBool(0.6))
        {
            return new CreateRegisterCommand(
                PickPermanentSequenceName("register"),
                PickNumberFormat(),
                DailyPeriodRule
            );
        }

        var rule = new PeriodRule(PickOneOf(PeriodKind.None, PeriodKind.Year, PeriodKind.Month, PeriodKind.Day));
        var starts = new Dictionary<string, long>
        {
            [rule.GetPeriodName(rule.GetPeriodStartDate(GetCurrentDocumentDate()))] = PickOneOf(0, 7),
        };
        return new CreateRegisterCommand(
            PickTemporarySequenceName(),
            PickNumberFormat(),
            rule,
            IsChronological: _random.NextBool(0.5),
            StartId: PickOneOf(0, 1, 5),
            StartIdsByPeriodName: _random.NextBool(0.3) ? starts : null
        );
    }

    private DateOnly GetCurrentDocumentDate() =>
        FirstDocumentDate.AddDays(_generatedRequestCount / CommandsPerDocumentDate);

    /// <summary>
    /// Picks a register and a document date. The date is usually the current one, but sometimes the method returns a
    /// register and date that were used earlier.
    /// </summary>
    private (string Name, DateOnly Date) PickRegisterAndDate()
    {
        if (_generatedIssueNumbersCommands.Count == 0 || _random.NextBool(0.7))
        {
            return (PickRegisterName(), GetCurrentDocumentDate());
        }

        var earlier = _generatedIssueNumbersCommands[_random.Next(_generatedIssueNumbersCommands.Count)];
        return (earlier.RegisterName, earlier.DocumentDate);
    }

    private IssueNumbersCommand GenerateIssueNumbers()
    {
        var (name, date) = PickRegisterAndDate();
        var reference = _generatedRequestCount % 3 == 0 ? null : $"order-{_generatedRequestCount % 2}";
        _generatedIssueNumbersCommands.Add(
            new IssueNumbersCommand(
                name,
                date,
                PickIdCount(),
                PickOptionalIdempotencyKey(),
                PickSeries(name),
                reference
            )
        );
        return _generatedIssueNumbersCommands[^1];
    }

    private NextGroupCommand GenerateIdGroup()
    {
        var request = new NextIdsCommand(PickPlainSequenceName());
        return new([
            .. Enumerable.Range(0, 3).Select(_ => request with { IdempotencyKey = PickIdempotencyKey(_random) }),
        ]);
    }

    private NextGroupCommand GenerateDocumentGroup()
    {
        var first = GenerateIssueNumbers() with { Count = 1 };
        var others = Enumerable
            .Range(0, 3)
            .Select(_ =>
                first with
                {
                    DocumentDate = _random.NextBool(0.7) ? first.DocumentDate : GetCurrentDocumentDate(),
                    IdempotencyKey = first.IdempotencyKey is null ? null : PickIdempotencyKey(_random),
                    Series = _random.NextBool(0.7) ? first.Series : PickSeries(first.RegisterName),
                }
            );
        return new([first, .. others]);
    }

    /// <summary>Repeats a request with an idempotency key. Its period may have been trimmed.</summary>
    private IssueNumbersCommand GenerateRepeatedIssueNumbers()
    {
        var earlier = _generatedIssueNumbersCommands.Where(command => command.IdempotencyKey is not null).ToArray();
        return earlier.Length > 0 ? PickOneOf(earlier) : GenerateIssueNumbers();
    }

    /// <summary>
    /// Generates a command that voids the newest number in one period of a register. This can leave the period with
    /// only voided numbers. That case needs testing, because a format change must leave such a period out.
    /// </summary>
    private VoidNumberCommand GenerateVoidLastNumberCommand(IStateView state)
    {
        var (name, date) = PickRegisterAndDate();
        var register = state.Registers.DescribeRegister(name);
        var series = PickSeries(name);
        var period = register?.Periods.FirstOrDefault(candidate =>
            candidate.Series == series && candidate.Name == GetPeriodName(register, date)
        );
        return period?.LastFormattedNumber is { } number
            ? new VoidNumberCommand(name, number, "generated")
            : new VoidNumberCommand(name, "", "generated", Id: 1);
    }

    private ClosePeriodCommand GenerateCloseOrReopen(IStateView state)
    {
        var (name, date) = PickRegisterAndDate();
        return new(name, GetPeriodName(state.Registers.DescribeRegister(name), date), _random.NextBool(0.5));
    }

    /// <summary>Usually closes or trims the oldest remaining period, because most other trims are refused.</summary>
    private Command GenerateTrimStep(IStateView state)
    {
        var (name, date) = PickRegisterAndDate();
        var register = state.Registers.DescribeRegister(name);
        if (register?.Periods.FirstOrDefault(period => !period.IsTrimmed) is not { } oldest || _random.NextBool(0.3))
        {
            return new TrimRegisterCommand(name, GetPeriodName(register, date));
        }

        if (oldest.ClosedAtMs > 0)
        {
            return new TrimRegisterCommand(name, oldest.Name);
        }

        return state.ClusterFeatureLevel >= FeatureLevel.Second && _random.NextBool(0.4)
            ? new ClosePeriodsCommand(
                name,
                _random.NextBool(0.5) ? oldest.Name : GetPeriodName(register, date),
                IsPermanent: _random.NextBool(0.3)
            )
            : new ClosePeriodCommand(name, oldest.Name);
    }

    private Command GenerateCommandNearTopicEnd(IStateView state, Func<string, long, Command> create)
    {
        var name = PickTopicName();
        return create(name, Math.Max(1, (state.Topics.Find(name)?.LastOffset ?? 0) - _random.Next(2)));
    }

    private Command GenerateConsumerCommand(IStateView state)
    {
        const string Name = "consumer";
        var topic = PickTopicName();
        var start = new TopicStart.Last(_random.Next(9));
        if (state.Consumers.Fetch(topic, Name) is not { } page)
        {
            return new CreateConsumerCommand(topic, Name, start);
        }

        var ackId = page.SelectDeliveries(limit: 1).AckId ?? new AckId(page.Epoch, Offset: 1);
        var attempts = new DeliveryAttempts(1, "failed");
        return _random.Next(10) switch
        {
            0 => new DeleteConsumerCommand(topic, Name),
            1 => new AcknowledgeCommand(topic, Name, ackId),
            2 => new RecordAttemptsCommand(topic, Name, ackId, attempts),
            < 6 when page.Consumer.DeadLetterCount > 0 => new ReplayDeadLettersCommand(topic, Name),
            < 9 when PickTopicName() is var other && other != topic => new DeadLetterCommand(
                topic,
                Name,
                ackId,
                attempts,
                other
            ),
            _ => new MoveConsumerCommand(topic, Name, start),
        };
    }

    /// <summary>
    /// Generates a command that sets the cluster's feature level to the current value.
    /// Only a member may raise the level, because a client does not know which levels all members support.
    /// </summary>
    private static RaiseFeatureLevelCommand GenerateRaiseFeatureLevel(IStateView state) =>
        new(state.ClusterFeatureLevel);

    private CreateUserCommand GenerateCreateUser() =>
        new(PickUserName(), PickTokenHash(), PickRules(), PickQuotaPercent());

    private UpdateUserCommand GenerateUpdateUser() =>
        new(PickUserName(), PickTokenHash(), _random.NextBool(0.3) ? null : PickRules(), PickQuotaPercent())
        {
            KeepsOldTokens = PickOneOf<bool?>(null, true, false),
            Bind = _random.NextBool(0.5) ? PickBinding() : null,
            Unbind = _random.NextBool(0.2) ? PickBinding() : null,
            ExpectedRules = _random.NextBool(0.2) ? PickRules() : null,
        };

    private IdentityBinding PickBinding() => new("https://issuer", "ordo", "groups", $"group.{_random.Next(3)}");

    private string PickUserName() => $"{GeneratedNamePrefix}user.{_random.Next(3)}";

    private byte[] PickTokenHash() =>
        [.. Enumerable.Repeat((byte)_random.Next(256), PickOneOf(0, AccessUser.TokenHashLength))];

    private AccessRule[] PickRules() =>
        [
            new(PickOneOf(Permission.Read, Permission.Write, Permission.Admin), PickOneOf("", "", GeneratedNamePrefix)),
            new(Permission.Write, $"{GeneratedNamePrefix}topic.0/a"),
        ];

    private int? PickQuotaPercent() => PickOneOf<int?>(null, 1, 20, 100);

    private static string GetPeriodName(RegisterDescription? register, DateOnly date) =>
        register is null
            ? date.ToString("O", CultureInfo.InvariantCulture)
            : register.PeriodRule.GetPeriodName(register.PeriodRule.GetPeriodStartDate(date));
}
