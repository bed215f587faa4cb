using Ordo.StateMachine;
using static Ordo.Simulation.Tests.Checkers.Samples;

namespace Ordo.Simulation.Tests.Checkers;

/// <summary>The checker of documents' numbers: a good history passes, a bad one does not.</summary>
public sealed class NumberCheckerTests
{
    private const string Checker = nameof(NumbersAccountedFor);

    private static readonly DateOnly LastDay = new(2026, 12, 31);
    private static readonly IssueCommand Asked = new("i", LastDay, Key: "k");

    private readonly NumbersAccountedFor _numbers = new();

    public NumberCheckerTests() => _numbers.Executed(Executed(1, Asked, result: Given(1, LastDay)));

    [Fact]
    public void A_gap_a_double_and_a_number_in_the_wrong_year_are_seen()
    {
        Breaks(Checker, () => _numbers.Executed(Executed(2, Asked, result: Given(1, LastDay))));
        Breaks(Checker, () => _numbers.Executed(Executed(2, Asked, result: Given(3, LastDay))));
        Breaks(Checker, () => _numbers.Executed(Executed(2, Asked, result: Given(1, LastDay.AddDays(1)))));
        _numbers.Executed(Executed(2, Asked, result: Given(2, LastDay)));
    }

    [Fact]
    public void A_number_in_a_closed_year_and_a_void_one_that_is_given_again_are_seen()
    {
        _numbers.Executed(Executed(2, new VoidNumberCommand("i", "2026-1", "x"), result: Given(1, LastDay)));
        Breaks(Checker, () =>
            _numbers.Executed(Executed(3, new VoidNumberCommand("i", "2026-1", "x"), result: Given(1, LastDay)))
        );
        Breaks(Checker, () =>
            _numbers.Executed(Executed(3, Asked, result: Given(1, LastDay) with { KeyRepeated = true }))
        );
        _numbers.Executed(Executed(3, new ClosePeriodCommand("i", "2026"), result: CommandResult.Of(CommandStatus.Ok)));
        Breaks(Checker, () => _numbers.Executed(Executed(4, Asked, result: Given(2, LastDay))));
    }

    [Fact]
    public void A_number_that_is_neither_in_the_register_nor_in_an_archive_is_seen()
    {
        Breaks(Checker, () => _numbers.Finish([]));
        _numbers.Finish([View(reason: null)]);
        _numbers.Written([View(reason: null)]);
        _numbers.Finish([]);
        _numbers.Executed(Executed(2, new VoidNumberCommand("i", "2026-1", "x"), result: Given(1, LastDay)));
        Breaks(Checker, () => _numbers.Finish([])); // The archive does not know that it is void.
        _numbers.Finish([View(reason: "x")]);
    }

    private static CommandResult Given(long id, DateOnly date) =>
        new()
        {
            Status = CommandStatus.Ok,
            First = id,
            Last = id,
            Step = 1,
            Form = new PrintedForm(date, $"{date.Year}-", 1, ""),
        };

    private static NumberView View(string? reason) => new("2026", 1, "2026-1", LastDay, 0, "k", 0, reason);
}
