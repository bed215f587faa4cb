using Google.Protobuf.WellKnownTypes;
using Ordo.Protocol.V1;
using Ordo.Server.Json;

namespace Ordo.Server.Features;

/// <summary>Selects and words the contents of the report on one period.</summary>
/// <remarks>
/// The CLI and the member both use this class. Create it with the counters of the period, add
/// the entries of <see cref="CreateEntriesRequest"/>, and then add the audit records of the name, oldest first.
/// </remarks>
internal sealed class AuditorReport(GetReportRequest request, GetPeriodResponse period)
{
    /// <summary>The most series, and the most closings of other periods, unless all are requested.</summary>
    public const int MaxRows = 50;

    private const string MissingNumbersNote =
        "The last numbers and the counts can be too low, and series can be missing. The cluster before a restore had "
        + "trimmed this period, so the numbers that it issued after the backup are not all known.";

    public GetReportRequest Request => request;

    public List<RegisterPeriod> Counters { get; } = [.. period.Counters.Where(counter => counter.HasFirstNumber)];

    /// <summary>The void, skipped and restored entries, or null if the period is trimmed.</summary>
    public List<RegisterEntry>? Exceptions { get; private set; } = [];

    public List<AuditRecord> ExceptionalChanges { get; } = [];

    public List<AuditRecord> Changes { get; } = [];

    public Timestamp? HistoryStart { get; set; }

    /// <summary>
    /// Whether the period was closed permanently, because the cluster before a restore had trimmed it. That cluster may
    /// have issued numbers which this one has never learned of.
    /// </summary>
    public bool MayLackNumbers { get; private set; }

    public int RowCount => Counters.Count + (Exceptions?.Count ?? 0) + ExceptionalChanges.Count + Changes.Count;

    public string State
    {
        get
        {
            if (Exceptions is null)
            {
                return "trimmed";
            }

            var isClosed = period.ClosedAt is not null || period.Counters.Any(counter => counter.ClosedAt is not null);
            return isClosed ? "closed" : "open";
        }
    }

    public ListEntriesRequest CreateEntriesRequest()
    {
        var list = new ListEntriesRequest
        {
            Name = request.Name,
            Period = request.Period,
            Exceptions = true,
        };
        if (period.Position > 0)
        {
            list.Position = period.Position;
        }

        return list;
    }

    public void AddEntries(ListEntriesResponse page) => Exceptions!.AddRange(page.Entries);

    /// <summary>Call this instead of adding entries, if their list fails with <c>number-trimmed</c>.</summary>
    public void MarkTrimmed() => Exceptions = null;

    public void AddRecord(AuditRecord record)
    {
        // The report shows one moment. A member of the previous version does not say which.
        if (period.Position > 0 && record.Offset > period.AuditOffset)
        {
            return;
        }

        if (record.IsException)
        {
            ExceptionalChanges.Add(record);
        }

        // A name that was purged and created again starts over with open periods.
        MayLackNumbers = record.Action != "sequence.create" && (MayLackNumbers || ClosesPeriodPermanently(record));

        // After a trim, only the audit log still says who voided a number, and why.
        var isTrimmedVoid = Exceptions is null && record.Action == "number.void";
        if (isTrimmedVoid || record.Action.StartsWith("sequence.", StringComparison.Ordinal))
        {
            Changes.Add(record);
        }
    }

    public GetReportResponse Describe() =>
        new()
        {
            Introduction =
            {
                $"Report of {request.Name} for the period {request.Period}, which is {State}.",
                AuditSummary.DescribeHistoryStart(HistoryStart),
            },
            Sections =
            {
                DescribeCounters(),
                DescribeExceptions(),
                DescribeRecords("Exceptions in all periods (purges, and changes after closing)", ExceptionalChanges),
                DescribeChanges(),
            },
        };

    private static ReportSection CreateSection(string title, string[] columns, IEnumerable<string[]> rows)
    {
        var section = new ReportSection
        {
            Title = title,
            Columns = { columns },
            Rows = { rows.Select(cells => new ReportRow { Cells = { cells } }) },
        };
        section.Note = section.Rows.Count == 0 ? "none" : "";
        return section;
    }

    private static ReportSection DescribeRecords(string title, IEnumerable<AuditRecord> records) =>
        CreateSection(title, ["time", "by", "change"], records.Select(ToCells));

    private static string[] ToCells(AuditRecord record) =>
        [TimeText.Format(record.Time), AuditSummary.FormatPerson(record.User, record.Subject), record.Summary];

    private static string[] ToCells(RegisterPeriod counter) =>
        [
            counter.HasSeries ? counter.Series : "-",
            counter.FirstNumber,
            counter.LastNumber,
            $"{counter.IssuedCount}",
            $"{counter.VoidedCount}",
            $"{counter.SkippedCount}",
            $"{counter.RestoredCount}",
        ];

    private static string[] ToCells(RegisterEntry entry)
    {
        var (time, user, subject, reason) =
            entry.Kind == EntryKind.Void
                ? (entry.VoidedAt, entry.VoidedBy, entry.VoidedBySubject, entry.VoidReason)
                : (entry.CreatedAt, entry.CreatedBy, entry.CreatedBySubject, entry.Reason);
        return
        [
            entry.HasLastNumber ? $"{entry.Number} to {entry.LastNumber}" : entry.Number,
            ApiJson.GetName(entry.Kind),
            time is null ? "" : TimeText.Format(time),
            AuditSummary.FormatPerson(user.Length > 0 ? user : null, subject),
            reason,
        ];
    }

    private bool ClosesPeriodPermanently(AuditRecord record) =>
        record.Action == "sequence.close"
        && record.Details.ContainsKey("permanent")
        && string.CompareOrdinal(request.Period, record.Details["throughPeriod"]) <= 0;

    private ReportSection DescribeCounters()
    {
        string[] columns = ["series", "first", "last", "issued", "void", "skipped", "restored"];
        var section = CreateSection("Numbers", columns, Counters.Select(ToCells));
        if (Exceptions is null && Counters.Count == 0)
        {
            section.Note = "unknown, because the counters were trimmed";
        }
        else if (period.Totals is { CounterCount: > MaxRows } totals)
        {
            section.Shortened = totals.CounterCount > Counters.Count;
            section.Note =
                $"All {totals.CounterCount} series: {totals.IssuedCount} issued, {totals.VoidedCount} void, "
                + $"{totals.SkippedCount} skipped, {totals.RestoredCount} restored."
                + (section.Shortened ? $" Only the first {Counters.Count} are listed." : "");
        }

        if (MayLackNumbers && Exceptions is not null)
        {
            section.Note =
                Counters.Count == 0
                    ? $"none known. {MissingNumbersNote}"
                    : $"{MissingNumbersNote} {section.Note}".TrimEnd();
        }

        return section;
    }

    private ReportSection DescribeExceptions()
    {
        string[] columns = ["number", "status", "time", "by", "reason"];
        var section = CreateSection("Exceptions among the numbers", columns, Exceptions?.Select(ToCells) ?? []);
        if (Exceptions is null)
        {
            section.Note = "unknown, because the entries were trimmed";
        }

        return section;
    }

    private ReportSection DescribeChanges()
    {
        // A sequence with daily periods may be closed every day.
        var otherClosings = Changes.Where(record =>
            record.Action == "sequence.close"
            && record.Details.TryGetValue("period", out var closed)
            && closed != request.Period
        );
        var hidden = (request.All ? [] : otherClosings.SkipLast(MaxRows)).Select(record => record.Offset).ToHashSet();
        var listed = Changes.Where(record => !hidden.Contains(record.Offset));
        var section = DescribeRecords("Changes to the sequence, in all periods", listed);
        if (hidden.Count > 0)
        {
            section.Shortened = true;
            section.Note = $"Earlier closings of other periods that are not listed: {hidden.Count}.";
        }

        return section;
    }
}
