using System;
using System.Collections.Generic;

namespace Ordo.StateMachine;

/// <summary>Read-only access to the registers.</summary>
public interface IRegistersView
{
    /// <summary>
    /// Finds the register with the most series, or null if no register has one. It visits all sequences.
    /// </summary>
    (string Name, int SeriesCount)? FindRegisterWithMostSeries();

    /// <summary>Returns the closed periods whose counters an advance or a resume to these numbers raises.</summary>
    IReadOnlyList<string> FindClosedPeriodsToRaise(string name, IReadOnlyList<string> numbers);

    /// <summary>Describes the register of a sequence. Returns null if it has none.</summary>
    RegisterDescription? DescribeRegister(string name);

    /// <summary>Describes one period. If the read is rejected, the report is null.</summary>
    /// <param name="limit">The most counters to list.</param>
    /// <param name="after">If not empty, the list starts after this series.</param>
    (CommandStatus Status, PeriodReport? Report) DescribePeriod(
        string name,
        string period,
        int limit = int.MaxValue,
        string after = ""
    );

    /// <summary>Lazily describes all counters of a register in order, without their first numbers.</summary>
    IEnumerable<PeriodDescription> EnumerateCounters(string name);

    /// <summary>Returns the newest format and the last number of a sequence, or null if it has no register.</summary>
    (string Format, string? LastNumber)? Summarize(string name);

    /// <summary>
    /// Returns the number or the rejection that an <see cref="IssueNumbersCommand"/> for one number would get now.
    /// Quotas are not checked. The arguments must be valid for that command.
    /// </summary>
    CommandResult Preview(string name, DateOnly date, string series);

    /// <summary>Returns what a resume would do now, with or without a register. Quotas are not checked.</summary>
    /// <param name="creation">A valid command that would first create the sequence if it is missing, or null.</param>
    /// <param name="earlierSeries">The series that earlier batches of numbers would have added.</param>
    ResumePreview PreviewResume(ResumeSequenceCommand command, Command? creation, IEnumerable<string> earlierSeries);

    /// <summary>
    /// Reads one page of the register entries that match a query. Every page shows the register as it was when the
    /// first page was read.
    /// </summary>
    /// <param name="cursor">The cursor of the previous page, or the default for the first page.</param>
    /// <param name="position">
    /// The current <see cref="IStateView.Position"/>, or an earlier one. The first page stores it in the cursor, and
    /// all pages ignore newer changes.
    /// </param>
    /// <param name="limit">
    /// The maximum count of numbers to examine, including those that the filters exclude. A page also has a limit
    /// on its disk seeks, so it can be short or empty even though more pages follow.
    /// </param>
    /// <returns>
    /// The status and the page. If the read is rejected, the page is null and the status gives the reason.
    /// </returns>
    /// <exception cref="HistoryReadException">The history is damaged.</exception>
    (CommandStatus Status, RegisterPage? Page) ReadPage(
        string name,
        RegisterQuery query,
        RegisterCursor cursor,
        ulong position,
        int limit
    );
}

/// <summary>Adds the registers to <see cref="IStateView"/>.</summary>
public static class RegistersViewExtensions
{
    extension(IStateView state)
    {
        public IRegistersView Registers => state.GetView<IRegistersView>();
    }
}
