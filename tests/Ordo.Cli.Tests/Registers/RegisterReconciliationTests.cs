using System.Text;
using Ordo.Protocol.V1;
using Ordo.Server.Features;

namespace Ordo.Cli.Tests.Registers;

public sealed class RegisterReconciliationTests
{
    private static readonly RegisterDetails Register = new()
    {
        Period = NumberPeriod.Year,
        YearStart = "01-01",
        Formats = { new RegisterFormat { Format = "{yyyy}-{MM}-{id}" } },
    };

    [Theory]
    [InlineData(false, "2026-06-3", 0)]
    [InlineData(false, "2026-06-4", 2)]
    [InlineData(false, "2027-07-3", 2)]
    [InlineData(true, "2026-06-3", 2)]
    public void Only_a_row_without_a_date_matches_another_month(bool hasDate, string document, int differences)
    {
        var entry = hasDate ? CreateEntry(3) : CreateUndatedEntry(3, EntryKind.Restored);

        Assert.Equal(differences, Reconcile([document], [entry]).DifferenceCount);
    }

    [Fact]
    public void Every_kind_of_difference_is_found_in_an_unsorted_file()
    {
        var entries = Enumerable.Range(1, 3000).Select(CreateEntry).ToList();
        entries[6] = new(entries[6]) { Kind = EntryKind.Void, VoidReason = "jam" };
        var documents = entries.Where(entry => entry.Id != 1024).Select(entry => entry.Number).Reverse();

        var result = Reconcile([.. documents, "2026-07-2047", "2026-07-3001", "2026-07-01"], entries);

        Assert.Equal(
            [
                "2026-07-2047: in use 2 times",
                "2026-07-01: in use, but not in the register",
                "2026-07-3001: in use, but not in the register",
                "2026-07-7: in use, but void: jam",
                "2026-07-1024: issued, but not in use",
            ],
            result.Differences.Select(difference => $"{difference.Number}: {difference.Description}")
        );
        Assert.Equal(
            (1, 2, 1, 1),
            (result.DuplicateCount, result.ForeignCount, result.VoidInUseCount, result.UnusedCount)
        );
    }

    [Theory]
    [InlineData(0)]
    [InlineData(0, "2026-01-1", "2026-02-3", "2026-03-5000000000")]
    [InlineData(1, "2026-01-2")]
    [InlineData(1, "2026-01-4", "2026-01-4")]
    [InlineData(2, "2026-07-5000000001", "2027-07-3")]
    public void Skipped_number_may_have_one_document_unless_it_is_void(int differences, params string[] documents)
    {
        RegisterEntry[] entries =
        [
            CreateUndatedEntry(1, EntryKind.Skipped),
            CreateUndatedEntry(2, EntryKind.Void),
            new(CreateUndatedEntry(3, EntryKind.Skipped)) { LastId = 5_000_000_000 },
        ];

        Assert.Equal(differences, Reconcile(documents, entries).DifferenceCount);
    }

    [Fact]
    public void Least_serious_differences_beyond_the_limit_are_only_counted()
    {
        const int limit = DifferenceList.MaxListedCount;

        var result = Reconcile(["2027-01-1"], Enumerable.Range(1, limit + 5).Select(CreateEntry));

        Assert.Equal((limit, limit + 6L), (result.Differences.Count, result.DifferenceCount));
        Assert.Equal(DifferenceKind.Foreign, result.Differences[0].Kind);
    }

    [Theory]
    [InlineData(false, 2, 2)]
    [InlineData(true, 0, 1)]
    public void Line_items_are_duplicates_unless_each_number_counts_once(bool distinct, long duplicates, long foreign)
    {
        var reconciliation = new RegisterReconciliation(Register, new() { Name = "bills", Distinct = distinct });
        const string rows = "2026-07-1\n2026-07-2\nX-1\n";
        using var file = new MemoryStream(Encoding.UTF8.GetBytes(rows + rows));
        Assert.Equal(6, reconciliation.AddFile(file).Count());
        reconciliation.Compare(CreateEntry(1));
        reconciliation.Compare(CreateEntry(2));

        var result = reconciliation.Finish();

        Assert.Equal((duplicates, foreign), (result.DuplicateCount, result.ForeignCount));
        Assert.Equal(!distinct, result.Notes.Any(note => note.Contains("--distinct", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("Date,Reference", "", true)]
    [InlineData("Date,Reference", "Reference", false)]
    [InlineData("Date,number", "", false)]
    public void Column_without_any_entry_must_be_confirmed(string header, string column, bool isRejected)
    {
        var reconciliation = new RegisterReconciliation(Register, new() { Name = "bills", Column = column });
        using var file = new MemoryStream(Encoding.UTF8.GetBytes($"{header}\nx,2026-07-900\n"));
        Assert.Single(reconciliation.AddFile(file));
        reconciliation.Compare(CreateEntry(1));

        if (isRejected)
        {
            Assert.Equal(["Date", "Reference"], Assert.Throws<NumberFileException>(reconciliation.Finish).Columns);
        }
        else
        {
            Assert.Contains(reconciliation.Finish().Notes, note =>
                note.Contains("right file", StringComparison.Ordinal)
            );
        }
    }

    [Fact]
    public void Letter_case_does_not_make_another_number()
    {
        var register = new RegisterDetails(Register)
        {
            Periods =
            {
                new RegisterPeriod { Name = "2026", Series = "Ber" },
            },
        };
        register.Formats[0].Format = "R{yy}/{series}/{id}";
        var reconciliation = new RegisterReconciliation(register, new());
        reconciliation.AddDocument("r26/BER/1");
        reconciliation.AddDocument("R26/ber/1");
        reconciliation.Compare(new(CreateEntry(1)) { Number = "R26/Ber/1", Series = "Ber" });

        Assert.Equal("in use 2 times", Assert.Single(reconciliation.Finish().Differences).Description);
    }

    [Theory]
    [InlineData("2026-07-2", 1, 0)]
    [InlineData("2025-07-9", 1, 0)]
    [InlineData("2026-06-1", 0, 1)]
    [InlineData("2027-07-1", 0, 1)]
    public void Number_beyond_a_permanently_closed_counter_is_trimmed(string document, long trimmed, long foreign)
    {
        var register = new RegisterDetails(Register) { PermanentlyClosedThrough = "2026" };
        register.Periods.Add(
            new RegisterPeriod
            {
                Name = "2026",
                Start = 1,
                LastId = 1,
            }
        );
        var reconciliation = new RegisterReconciliation(register, new());
        reconciliation.AddDocument("2026-07-1");
        reconciliation.AddDocument(document);
        reconciliation.Compare(CreateEntry(1));

        var result = reconciliation.Finish();

        Assert.Equal((trimmed, foreign), (result.TrimmedCount, result.ForeignCount));
    }

    private static RegisterEntry CreateEntry(int id) =>
        new(CreateUndatedEntry(id, EntryKind.Issued)) { Date = "2026-07-15" };

    private static RegisterEntry CreateUndatedEntry(int id, EntryKind kind) =>
        new()
        {
            Number = $"2026-07-{id}",
            Period = "2026",
            Id = id,
            Kind = kind,
        };

    private static CheckNumbersResponse Reconcile(string[] documents, IEnumerable<RegisterEntry> entries)
    {
        var reconciliation = new RegisterReconciliation(Register, new CheckNumbersRequest());
        Array.ForEach(documents, reconciliation.AddDocument);
        foreach (var entry in entries)
        {
            reconciliation.Compare(entry);
        }

        return reconciliation.Finish();
    }
}
