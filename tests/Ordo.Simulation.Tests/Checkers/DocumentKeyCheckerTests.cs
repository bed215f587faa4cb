using Ordo.StateMachine;
using static Ordo.Simulation.Tests.Checkers.CheckerTestHelpers;

namespace Ordo.Simulation.Tests.Checkers;

public sealed class DocumentKeyCheckerTests
{
    private const string CheckerName = nameof(DocumentKeyChecker);
    private const long RetentionMs = 1000;

    private static readonly DateOnly Date = new(2026, 12, 31);
    private static readonly NumberTemplate Template = new(Date, "2026-", 1, "");
    private static readonly IssueNumbersCommand Request = new("i", Date, IdempotencyKey: "k");
    private static readonly CommandResult Replay = Issue(1, timeMs: 0) with { Replay = ReplaySource.IdempotencyKey };

    private readonly DocumentKeyChecker _checker = new(new SimulationCounters());
    private ulong _position;
    private int _featureLevel = FeatureLevel.Second;

    public DocumentKeyCheckerTests()
    {
        Apply(
            new CreateRegisterCommand("i", "{yyyy}-{id}", new PeriodRule(PeriodKind.Year)),
            CommandResult.Ok(new SequenceSettings(1, 1, 0, RetentionMs, AlreadyExisted: false))
        );
        Apply(Request, Issue(1, timeMs: 0));
    }

    [Fact]
    public void Detects_a_second_number_after_the_retention_while_the_entry_exists()
    {
        Apply(Request, Replay, RetentionMs);
        AssertViolation(CheckerName, () => Apply(Request, Issue(2, RetentionMs), RetentionMs));
    }

    [Fact]
    public void Detects_a_trim_during_the_retention() => AssertViolation(CheckerName, () => Trim(RetentionMs - 1));

    [Fact]
    public void Detects_a_key_that_outlives_its_entry()
    {
        Trim(RetentionMs);
        AssertViolation(CheckerName, () => Apply(Request, Replay, RetentionMs));
        Apply(Request, Issue(2, RetentionMs), RetentionMs);
    }

    [Fact]
    public void Detects_a_voided_number_that_is_replayed_as_valid()
    {
        Apply(new VoidNumberCommand("i", "2026-1", "typo"), CommandResult.Ok(new VoidedNumber(1, 0, Template)));
        Apply(Request, Replay with { Status = CommandStatus.NumberVoided });
        AssertViolation(CheckerName, () => Apply(Request, Replay));
    }

    [Fact]
    public void Detects_a_replay_for_another_date()
    {
        var nextDay = Request with { DocumentDate = Date.AddDays(1) };
        Apply(nextDay, CommandResult.FromStatus(CommandStatus.IdempotencyKeyReused, Replay.Payload));
        AssertViolation(CheckerName, () => Apply(nextDay, Replay));
    }

    [Fact]
    public void Detects_a_voided_number_in_a_rejection()
    {
        var nextDay = Request with { DocumentDate = Date.AddDays(1) };
        var withNumber = CommandResult.FromStatus(CommandStatus.IdempotencyKeyReused, Replay.Payload);
        Apply(new VoidNumberCommand("i", "2026-1", "typo"), CommandResult.Ok(new VoidedNumber(1, 0, Template)));
        Apply(nextDay, new ReusedIdempotencyKey(RetentionMs).ToResult());
        AssertViolation(CheckerName, () => Apply(nextDay, withNumber));
    }

    [Fact]
    public void Detects_a_replay_for_another_date_after_the_retention_at_feature_level_1()
    {
        _featureLevel = FeatureLevel.Initial;
        var nextYear = Request with { DocumentDate = Date.AddDays(1) };
        Apply(nextYear, Replay, RetentionMs - 1);
        Apply(nextYear, new ReusedIdempotencyKey(RetentionMs, "2026-1").ToResult(), RetentionMs);
        AssertViolation(CheckerName, () => Apply(nextYear, Replay, RetentionMs));
    }

    [Fact]
    public void Detects_a_new_key_that_ignores_a_changed_retention()
    {
        Apply(new SetKeyRetentionCommand("i", 2 * RetentionMs), CommandResult.Ok());
        AssertViolation(CheckerName, () => Apply(Request with { IdempotencyKey = "new" }, Issue(2, timeMs: 0)));
    }

    private static CommandResult Issue(long id, long timeMs) =>
        CommandResult.Ok(new IssuedIds(id, id, Step: 1, timeMs + RetentionMs, Template));

    private void Trim(long timeMs) => Apply(new TrimRegisterCommand("i", "2026"), CommandResult.Ok(), timeMs);

    private void Apply(Command command, CommandResult result, long timeMs = 0) =>
        _checker.OnCommandApplied(CreateCommandExecution(++_position, command, result: result), timeMs, _featureLevel);
}
