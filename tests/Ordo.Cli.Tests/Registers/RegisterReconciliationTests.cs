using Ordo.Cli.Registers;
using Ordo.Client;

namespace Ordo.Cli.Tests.Registers;

public sealed class RegisterReconciliationTests
{
    private static readonly RegisterInfo Register = new()
    {
        Period = NumberPeriod.Year,
        Formats = [new() { Format = "{yyyy}-{MM}-{id}" }],
    };

    [Theory]
    [InlineData(false, "2026-06-3", 0)]
    [InlineData(false, "2026-06-4", 2)]
    [InlineData(false, "2027-07-3", 2)]
    [InlineData(true, "2026-06-3", 2)]
    public void Only_a_row_without_a_date_matches_another_month(bool hasDate, string document, int differences)
    {
        var entry = hasDate ? CreateEntry(3) : CreateEntry(3) with { Date = null };

        Assert.Equal(differences, Reconcile([document], [entry]).DifferenceCount);
    }

    [Fact]
    public void Every_kind_of_difference_is_found_in_an_unsorted_file()
    {
        var entries = Enumerable.Range(1, 3000).Select(CreateEntry).ToList();
        entries[6] = entries[6] with { Kind = NumberKind.Void, VoidReason = "jam" };
        var documents = entries.Where(entry => entry.Id != 1024).Select(entry => entry.Number).Reverse();

        var result = Reconcile([.. documents, "2026-07-2047", "2026-07-3001", "2026-07-01"], entries);

        Assert.Equal(
            [
                "2026-07-01: in use, but not in the register",
                "2026-07-7: in use, but void: jam",
                "2026-07-1024: issued, but not in use",
                "2026-07-2047: in use 2 times",
                "2026-07-3001: in use, but not in the register",
            ],
            result.Differences.Select(difference => $"{difference.Number}: {difference.Description}")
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
            CreateEntry(1) with
            {
                Kind = NumberKind.Skipped,
                Date = null,
            },
            CreateEntry(2) with
            {
                Kind = NumberKind.Void,
                Date = null,
            },
            CreateEntry(3) with
            {
                Kind = NumberKind.Skipped,
                Date = null,
                LastId = 5_000_000_000,
            },
        ];

        Assert.Equal(differences, Reconcile(documents, entries).DifferenceCount);
    }

    [Fact]
    public void Differences_beyond_the_limit_are_only_counted()
    {
        const int limit = RegisterReconciliation.MaxListedDifferences;

        var result = Reconcile([], Enumerable.Range(1, limit + 5).Select(CreateEntry));

        Assert.Equal((limit, limit + 5L), (result.Differences.Count, result.DifferenceCount));
    }

    private static RegisterEntry CreateEntry(int id) =>
        new()
        {
            Number = $"2026-07-{id}",
            Period = "2026",
            Id = id,
            Kind = NumberKind.Issued,
            Date = new DateOnly(2026, 7, 15),
        };

    private static RegisterReconciliation Reconcile(string[] documents, IEnumerable<RegisterEntry> entries)
    {
        var reconciliation = new RegisterReconciliation(Register, periodFilter: null);
        Array.ForEach(documents, reconciliation.AddDocument);
        foreach (var entry in entries)
        {
            reconciliation.Compare(entry);
        }

        reconciliation.ClassifyUnmatchedNumbers();
        return reconciliation;
    }
}
