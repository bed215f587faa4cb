using System.Globalization;
using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>A generated command, with everything that its client puts into the envelope.</summary>
internal sealed record GeneratedRequest(Command Command, SessionPlace? Session, Principal Principal);

/// <summary>Generates random commands of every kind, administrative ones included.</summary>
/// <remarks>
/// <para>Commands use few names, keys and dates, so that they collide. All names start with <see cref="Prefix"/>, which
/// keeps them apart from those of the clients that predict their results.</para>
/// <para>Permanent sequences are never removed, so <see cref="NumbersStayUnique"/> can require that they never repeat a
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
    private readonly NumbersStayUnique _numbers;
    private readonly Func<OrdoState, Command>[] _choices;
    private readonly List<IssueCommand> _issues = [];
    private readonly List<ulong> _sessions = [];
    private readonly List<Principal> _principals = [Principal.Anonymous];
    private int _generated;

    public CommandGenerator(SeededRandom random, NumbersStayUnique numbers)
    {
        (_random, _numbers) = (random, numbers);

        // A new kind of command needs one line here. A test fails while a kind is missing.
        (int Weight, Func<OrdoState, Command> Create)[] commands =
        [
            (8, _ => new NextCommand(PlainName(), Count(), CreateIfMissing: _random.Chance(0.8), OptionalKey())),
            (2, _ => CreateSequence()),
            (2, _ => new RemoveSequenceCommand(TemporaryName())),
            (2, _ => new SetKeyRetentionCommand(SequenceName(), _random.Between(1000, 5000))),
            (1, _ => new OpenSessionCommand()),
            (1, _ => new CloseSessionCommand(SessionId())),
            (1, RaiseLevel),
            (3, _ => SetAccess()),
            (1, SetQuotas),
            (5, _ => new PublishCommand(TopicName(), [new MessageContent(Bytes())], Key: OptionalKey())),
            (2, _ => new SetTopicCommand(TopicName(), TopicLimits(), Change: _random.Chance(0.7))),
            (1, _ => new RemoveTopicCommand(TopicName())),
            (1, _ => new MoveReaderCommand(TopicName(), Pick("a", "b"), _random.Below(9), Back: _random.Chance(0.3))),
            (1, state => OnTopic(state, (name, last) => new SkipMessageCommand(name, last))),
            (3, _ => new CheckpointPartCommand(TopicName(), Upload: 1, Part: Pick(0, 0, 1), Bytes())),
            (3, state => OnTopic(state, (name, last) => new SealCheckpointCommand(name, 1, Pick(1, 1, 2), last))),
            (5, _ => CreateRegister()),
            (8, _ => new SetFormatCommand(RegisterName(), Format())),
            (16, _ => Issue()),
            (10, VoidLastNumber),
            (3, state => OnPeriod(state, (name, period) => new ClosePeriodCommand(name, period, _random.Chance(0.5)))),
            (1, state => new ArchiveCommand(RegisterName(), "", state.Position - (ulong)_random.Below(2))),
            (1, state => OnPeriod(state, (name, period) => new ArchiveCommand(name, period, state.Position))),
            (2, _ => ReleaseSequence()),
            (5, ReleasePeriod),
            (1, ReleaseInBulk),
        ];
        _choices = [.. commands.SelectMany(command => Enumerable.Repeat(command.Create, command.Weight))];
    }

    /// <summary>Whether a command is about a sequence or topic of the generator.</summary>
    public static bool Owns(Command command)
    {
        return Permissions.Of(command).Name.StartsWith(Prefix, StringComparison.Ordinal)
            && command is not ReleaseCommand;
    }

    public static string TopicName(SeededRandom random) => $"{Prefix}topic.{random.Below(2)}";

    public static string Key(SeededRandom random) => $"key-{random.Below(12)}";

    /// <summary>Generates a request.</summary>
    /// <param name="state">A recent state, from which arguments are chosen that are likely to be accepted.</param>
    public GeneratedRequest Next(OrdoState state)
    {
        _generated++;
        var command = Pick(_choices)(state);
        var principal = _random.Chance(0.25) ? ClientPrincipal(state) : Principal.System;
        if (!Owns(command) || !_random.Chance(0.1))
        {
            return new GeneratedRequest(command, Session: null, principal);
        }

        var number = (ulong)_random.Between(1, 6);
        return new GeneratedRequest(
            command,
            new SessionPlace(SessionId(), number, _random.Chance(0.1) ? number : 1),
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

    private T Pick<T>(params T[] values) => values[_random.Below(values.Length)];

    /// <summary>The principal of a user that existed at some time. It may have been revoked since.</summary>
    private Principal ClientPrincipal(OrdoState state)
    {
        if (state.Access.Users is { Count: > 0 } users)
        {
            var user = users[_random.Below(users.Count)];
            _principals.Add(Pick(user.TokenPrincipal, user.CertificatePrincipal));
        }

        return _random.Chance(0.8) ? _principals[^1] : _principals[_random.Below(_principals.Count)];
    }

    /// <summary>Changes the quota for tables, but leaves enough for the clients that predict their results.</summary>
    private SetQuotasCommand SetQuotas(OrdoState state)
    {
        var tableBytes = _random.Between(Quotas.Default.TableBytes / 2, Quotas.Default.TableBytes);
        return new SetQuotasCommand(state.Quotas.Current with { TableBytes = tableBytes }, _random.Chance(0.5));
    }

    private int Count() => Pick(1, 1, 1, 1, 2, 3);

    private string? OptionalKey() => _random.Chance(0.4) ? Key(_random) : null;

    private byte[] Bytes() => new byte[Pick(1, 1, 20)];

    /// <summary>One of the generator's recent client sessions, or one that never exists.</summary>
    private ulong SessionId() =>
        _sessions.Count == 0 ? ulong.MaxValue : _sessions[Math.Max(0, _sessions.Count - 1 - _random.Below(3))];

    private string PermanentName(string kind)
    {
        var newest = _generated / CommandsPerName;
        return $"{PermanentPrefix}{kind}{(_random.Chance(0.6) ? newest : _random.Below(newest + 1))}";
    }

    /// <summary>A name that is a plain sequence at one time and a register at another.</summary>
    private string TemporaryName() => $"{Prefix}temporary.{_random.Below(2)}";

    private string PlainName() => _random.Chance(0.8) ? PermanentName("ids") : TemporaryName();

    private string RegisterName() => _random.Chance(0.75) ? PermanentName("register") : TemporaryName();

    private string SequenceName() => _random.Chance(0.5) ? PlainName() : RegisterName();

    private string TopicName() => TopicName(_random);

    private string Format() => Pick("A", "B", "C") + "-{yyyy}{MM}{dd}-{id:000}";

    private TopicLimits TopicLimits() =>
        new(MaxMessages: Pick(0, 2, 10), MaxBytes: Pick(0, 200), MaxAgeMs: Pick(0, 1500), _random.Chance(0.3));

    private CreateSequenceCommand CreateSequence() =>
        _random.Chance(0.5)
            ? new CreateSequenceCommand(PermanentName("ids"))
            : new CreateSequenceCommand(TemporaryName(), Start: Pick(0, 1, 100), Step: Pick(1, 10));

    private CreateRegisterCommand CreateRegister()
    {
        if (_random.Chance(0.6))
        {
            return new CreateRegisterCommand(PermanentName("register"), Format(), Daily);
        }

        var rule = new PeriodRule(Pick(Enum.GetValues<PeriodKind>()));
        var starts = new Dictionary<string, long> { [rule.NameOf(rule.BeginOf(Today()))] = Pick(0, 7) };
        return new CreateRegisterCommand(
            TemporaryName(),
            Format(),
            rule,
            IsChronological: _random.Chance(0.5),
            Start: Pick(0, 1, 5),
            Starts: _random.Chance(0.3) ? starts : null
        );
    }

    private DateOnly Today() => FirstDay.AddDays(_generated / CommandsPerDay);

    /// <summary>Mostly today's date, and sometimes a register and date that were in use at any earlier time.</summary>
    private (string Name, DateOnly Date) RegisterAndDate()
    {
        if (_issues.Count == 0 || _random.Chance(0.7))
        {
            return (RegisterName(), Today());
        }

        var earlier = _issues[_random.Below(_issues.Count)];
        return (earlier.Name, earlier.Date);
    }

    private IssueCommand Issue()
    {
        var (name, date) = RegisterAndDate();
        _issues.Add(new IssueCommand(name, date, Count(), OptionalKey()));
        return _issues[^1];
    }

    /// <summary>
    /// Voids the newest number of a period. A period without valid numbers can still change its format.
    /// </summary>
    private VoidNumberCommand VoidLastNumber(OrdoState state)
    {
        var (name, date) = RegisterAndDate();
        var register = state.Registers.Describe(name);
        var period = register?.Periods.FirstOrDefault(each => each.Name == PeriodOf(register, date));
        return new VoidNumberCommand(name, period?.LastText ?? "1", "generated");
    }

    private Command OnPeriod(OrdoState state, Func<string, string, Command> create)
    {
        var (name, date) = RegisterAndDate();
        return create(name, PeriodOf(state.Registers.Describe(name), date));
    }

    private Command OnTopic(OrdoState state, Func<string, long, Command> create)
    {
        var name = TopicName();
        return create(name, Math.Max(1, (state.Topics.Find(name)?.Last ?? 0) - _random.Below(2)));
    }

    /// <summary>Only a member may raise the level further, because it knows which levels the others support.</summary>
    private static Command RaiseLevel(OrdoState state) =>
        state.Level.Now > FeatureLevel.First ? new RaiseLevelCommand(state.Level.Now) : new OpenSessionCommand();

    private SetAccessCommand SetAccess()
    {
        AccessRule[] rules = _random.Chance(0.3)
            ? []
            : [new(Pick(Right.Read, Right.Take, Right.Admin), Pick("", "", Prefix))];
        var digest = Enumerable.Repeat((byte)_random.Below(256), Pick(0, AccessUser.DigestBytes)).ToArray();
        return new SetAccessCommand($"{Prefix}user.{_random.Below(3)}", digest, rules, OnlyFirst: _random.Chance(0.1))
        {
            QuotaPercent = Pick(0, 1),
        };
    }

    // The releases below are those of an operator whose records are correct. Every statement about a permanent
    // sequence is true, so a repeated number is the cluster's fault.

    private ReleaseCommand ReleaseSequence()
    {
        if (_random.Chance(0.4))
        {
            return _random.Chance(0.7)
                ? new ReleaseCommand(TemporaryName(), Above: Pick(0, 0, 3, 120))
                : new ReleaseCommand(TemporaryName(), Advance: 5);
        }

        var name = PermanentName("ids");
        var last = _numbers.LastOf(name, date: default) + Pick(0, 0, 2);
        return new ReleaseCommand(name, Above: last) { NeverUsed = last == 0 };
    }

    private ReleaseCommand ReleasePeriod(OrdoState state)
    {
        var (name, date) = RegisterAndDate();
        var register = state.Registers.Describe(name);
        var period = PeriodOf(register, date);
        var format = register?.Formats.Last(each => string.CompareOrdinal(each.From, period) <= 0).Format ?? Format();
        var last = _numbers.LastOf(name, date) + Pick(0, 0, 0, 1);
        return new ReleaseCommand(name) { Numbers = [NumberFormat.Of(format, Daily).FormOf(date).TextOf(last)] };
    }

    private ReleaseCommand ReleaseInBulk(OrdoState state)
    {
        var register = RegisterName();
        return _random.Below(4) switch
        {
            0 when _numbers.AreNewNamesStated(state) => new ReleaseCommand("") { AllowNew = true },
            1 when _numbers.AreNewPeriodsStated(state, register) => new ReleaseCommand(register) { AllowNew = true },
            2 when _numbers.IsBackupComplete => new ReleaseCommand(""),
            3 => new ReleaseCommand("", Advance: Math.Max(1, _numbers.LargestLoss)),
            _ => ReleaseSequence(),
        };
    }

    private static string PeriodOf(RegisterView? register, DateOnly date) =>
        register is null
            ? date.ToString("O", CultureInfo.InvariantCulture)
            : register.Rule.NameOf(register.Rule.BeginOf(date));
}
