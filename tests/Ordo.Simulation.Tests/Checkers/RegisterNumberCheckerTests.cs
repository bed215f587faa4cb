using Ordo.StateMachine;
using static Ordo.Simulation.Tests.Checkers.CheckerTestHelpers;

namespace Ordo.Simulation.Tests.Checkers;

public sealed class RegisterNumberCheckerTests
{
    private const string CheckerName = nameof(RegisterNumberChecker);

    private static readonly DateOnly LastDayOfYear = new(2026, 12, 31);
    private static readonly IssueNumbersCommand SampleIssueNumbersCommand = new(
        "i",
        LastDayOfYear,
        IdempotencyKey: "k"
    );

    private readonly RegisterNumberChecker _checker = new();

    public RegisterNumberCheckerTests() =>
        _checker.OnCommandApplied(
            CreateCommandExecution(1, SampleIssueNumbersCommand, result: CreateIssueResult(1, LastDayOfYear))
        );

    [Fact]
    public void Detects_a_gap_a_duplicate_and_a_number_in_the_wrong_year()
    {
        AssertViolation(CheckerName, () =>
            _checker.OnCommandApplied(
                CreateCommandExecution(2, SampleIssueNumbersCommand, result: CreateIssueResult(1, LastDayOfYear))
            )
        );
        AssertViolation(CheckerName, () =>
            _checker.OnCommandApplied(
                CreateCommandExecution(2, SampleIssueNumbersCommand, result: CreateIssueResult(3, LastDayOfYear))
            )
        );
        AssertViolation(CheckerName, () =>
            _checker.OnCommandApplied(
                CreateCommandExecution(
                    2,
                    SampleIssueNumbersCommand,
                    result: CreateIssueResult(1, LastDayOfYear.AddDays(1))
                )
            )
        );
        _checker.OnCommandApplied(
            CreateCommandExecution(2, SampleIssueNumbersCommand, result: CreateIssueResult(2, LastDayOfYear))
        );
    }

    [Fact]
    public void Detects_a_reused_void_number_and_a_number_in_a_closed_period()
    {
        _checker.OnCommandApplied(
            CreateCommandExecution(
                2,
                new VoidNumberCommand("i", "2026-1", "x"),
                result: CreateVoidResult(1, LastDayOfYear)
            )
        );
        AssertViolation(CheckerName, () =>
            _checker.OnCommandApplied(
                CreateCommandExecution(
                    3,
                    new VoidNumberCommand("i", "2026-1", "x"),
                    result: CreateVoidResult(1, LastDayOfYear)
                )
            )
        );
        AssertViolation(CheckerName, () =>
            _checker.OnCommandApplied(
                CreateCommandExecution(
                    3,
                    SampleIssueNumbersCommand,
                    result: CreateIssueResult(1, LastDayOfYear) with
                    {
                        Replay = ReplaySource.IdempotencyKey,
                    }
                )
            )
        );
        _checker.OnCommandApplied(
            CreateCommandExecution(
                3,
                new ClosePeriodCommand("i", "2026"),
                result: CommandResult.FromStatus(CommandStatus.Ok)
            )
        );
        AssertViolation(CheckerName, () =>
            _checker.OnCommandApplied(
                CreateCommandExecution(4, SampleIssueNumbersCommand, result: CreateIssueResult(2, LastDayOfYear))
            )
        );
    }

    [Fact]
    public void Detects_a_trim_of_an_open_year_and_a_number_that_survives_a_trim()
    {
        var result = CommandResult.Ok(new TrimmedRegister(PeriodCount: 1));
        var trim = CreateCommandExecution(3, new TrimRegisterCommand("i", "2026"), result: result);
        AssertViolation(CheckerName, () => _checker.OnCommandApplied(trim));

        _checker.OnCommandApplied(CreateCommandExecution(2, new ClosePeriodCommand("i", "2026")));
        _checker.OnCommandApplied(trim);

        _checker.CheckFinalState([]);
        AssertViolation(CheckerName, () => _checker.CheckFinalState([CreateNumberDescription(voidReason: null)]));
    }

    [Fact]
    public void Detects_a_lost_number_and_a_lost_void()
    {
        AssertViolation(CheckerName, () => _checker.CheckFinalState([]));
        _checker.CheckFinalState([CreateNumberDescription(voidReason: null)]);
        _checker.OnCommandApplied(
            CreateCommandExecution(
                2,
                new VoidNumberCommand("i", "2026-1", "x"),
                result: CreateVoidResult(1, LastDayOfYear)
            )
        );
        AssertViolation(CheckerName, () => _checker.CheckFinalState([CreateNumberDescription(voidReason: null)]));
        _checker.CheckFinalState([CreateNumberDescription(voidReason: "x")]);
    }

    private static CommandResult CreateIssueResult(long id, DateOnly date) =>
        CommandResult.Ok(new IssuedIds(id, id, Template: CreateTemplate(date)));

    private static CommandResult CreateVoidResult(long id, DateOnly date) =>
        CommandResult.Ok(new VoidedNumber(id, VoidedAtMs: 0, CreateTemplate(date)));

    private static NumberTemplate CreateTemplate(DateOnly date) => new(date, $"{date.Year}-", 1, "");

    private static IssuedNumberDescription CreateNumberDescription(string? voidReason) =>
        new("2026", 1, "2026-1", LastDayOfYear, 0, "k", 0, voidReason);
}
