using Ordo.Client;
using Ordo.StateMachine;

namespace Ordo.Cli.Registers;

/// <summary>
/// A mismatch between a register and the user's documents, such as an issued number that no invoice uses.
/// </summary>
internal sealed record RegisterDiscrepancy(string Number, string Date, string IdempotencyKey, string Description);

/// <summary>Compares the numbers in a register with the numbers on the user's documents, such as invoices.</summary>
internal sealed class RegisterReconciliation(IEnumerable<string> documentNumbers)
{
    private readonly Dictionary<string, int> _unmatchedDocumentCountsByNumber = documentNumbers
        .CountBy(number => number, StringComparer.Ordinal)
        .ToDictionary(StringComparer.Ordinal);
    private readonly List<RegisterDiscrepancy> _differences = [];

    /// <summary>The rows that have no date, and whose text is on no document.</summary>
    private readonly List<RegisterCsvRow> _undatedRows = [];

    public IReadOnlyList<RegisterDiscrepancy> Differences => _differences;

    public int RegisterRowCount { get; private set; }

    public int VoidedNumberCount { get; private set; }

    public int UncomparedArchivedNumberCount { get; private set; }

    /// <summary>
    /// How many document numbers come before the start of the register. An example is invoice 17 if the register
    /// started at 100.
    /// </summary>
    public int OlderThanRegisterCount { get; private set; }

    public void CompareRowWithDocuments(RegisterCsvRow row)
    {
        RegisterRowCount++;
        VoidedNumberCount += row.IsVoid ? 1 : 0;
        if (row.Date.Length == 0 && !_unmatchedDocumentCountsByNumber.ContainsKey(row.Number))
        {
            _undatedRows.Add(row);
        }
        else
        {
            Compare(row, row.Number);
        }
    }

    private void Compare(RegisterCsvRow row, string documentNumber)
    {
        var occurrences = _unmatchedDocumentCountsByNumber.Remove(documentNumber, out var count) ? count : 0;
        var description = (row.IsVoid, occurrences) switch
        {
            (true, 0) or (false, 1) => null,
            (true, _) => $"void ({row.VoidReason}), but issued",
            (false, 0) => row.Date.Length == 0
                ? "not issued on any of your documents; the date and idempotency key are unknown, because the "
                    + "cluster was restored from a backup that lacks this number, or the sequence was advanced"
                : "not issued",
            _ => $"issued {occurrences} times",
        };
        if (description is not null)
        {
            _differences.Add(new RegisterDiscrepancy(documentNumber, row.Date, row.IdempotencyKey, description));
        }
    }

    /// <summary>
    /// Determines why each remaining document number is missing from the register. The number was archived, comes
    /// before the start of the register, or was never issued.
    /// </summary>
    /// <param name="periodFilter">The only period that was compared; null for all.</param>
    public void ClassifyUnmatchedNumbers(RegisterInfo register, string? periodFilter)
    {
        var rule = register.GetPeriodRule();
        CompareUndatedRows(register, rule);
        var formats = register.Formats.Select(entry => NumberFormat.Parse(entry.Format, rule)).ToList();
        var periods = register.Periods.ToDictionary(period => (period.Name, period.Series ?? ""));
        var firstPeriod = register.Periods is [var first, ..] ? first.Name : null;
        foreach (var number in _unmatchedDocumentCountsByNumber.Keys.Order(StringComparer.Ordinal))
        {
            var parsed = formats
                .Select(format => format.ParseNumber(number))
                .FirstOrDefault(result => result is not null);
            var (date, series, id) = parsed.GetValueOrDefault();
            var period = parsed is null ? null : rule.GetPeriodName(rule.GetPeriodStartDate(date));
            if (periodFilter is not null && period is not null && period != periodFilter)
            {
                continue;
            }

            // A series that has no numbers yet starts at the start ID of its period.
            var known = period is null
                ? null
                : periods.GetValueOrDefault((period, series)) ?? periods.GetValueOrDefault((period, ""));
            var isBeforeFirstPeriod =
                period is not null
                && register.OmittedPeriodCount == 0
                && string.CompareOrdinal(period, firstPeriod) < 0;
            if (isBeforeFirstPeriod || id < known?.Start)
            {
                OlderThanRegisterCount++;
            }
            else if (id < known?.FirstRetainedId)
            {
                UncomparedArchivedNumberCount++;
            }
            else
            {
                _differences.Add(new RegisterDiscrepancy(number, "", "", "issued, but not in the register"));
            }
        }
    }

    /// <summary>Compares by period, series and ID, because a month or day in an undated row is only a guess.</summary>
    private void CompareUndatedRows(RegisterInfo register, PeriodRule rule)
    {
        var formats = new FormatSchedule(
            rule,
            register.Formats.Select(entry => (entry.FromPeriod ?? "", entry.Format))
        );
        var documents = _unmatchedDocumentCountsByNumber.Keys.ToLookup(Identify);
        foreach (var row in _undatedRows)
        {
            var document = Identify(row.Number) is { } number ? documents[number].FirstOrDefault() : null;
            Compare(row, document ?? row.Number);
        }

        ParsedNumber? Identify(string text) =>
            formats.ParseNumber(text) is { } number
                ? number with
                {
                    Date = rule.GetPeriodStartDate(number.Date),
                }
                : null;
    }
}
