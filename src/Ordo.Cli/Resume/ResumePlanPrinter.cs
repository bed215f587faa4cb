using Ordo.Client;
using Ordo.Primitives;
using Ordo.Server;

namespace Ordo.Cli.Resume;

/// <summary>Prints a plan. What matters most comes last, next to the request for confirmation.</summary>
internal static class ResumePlanPrinter
{
    private const int MaxListedItems = 10;

    public static void Write(ResumePlan plan, TextWriter output)
    {
        if (plan.Header is { } header)
        {
            var text = ClientInputText.QuoteAndTruncate($"{header.Sequence},{header.Number}");
            output.WriteLine($"Skipped the header {LineSanitizer.Sanitize(text)}.");
        }

        output.WriteLine($"Rows read: {plan.RowCount:N0}");
        WriteList(
            output,
            "Sequences that the file resumes",
            [.. plan.Named.Where(named => named.Sequence.Suspended).Select(named => named.Sequence.Name)]
        );
        var raised = plan
            .Named.SelectMany(named => named.Counters)
            .Where(counter => counter.Ahead > 0)
            .OrderByDescending(counter => counter.Ahead)
            .Select(counter =>
                $"{counter.Sequence}: from {counter.Last ?? "none"} to {counter.Highest} (+{counter.Ahead:N0})"
            );
        WriteList(output, "Counters to raise, largest change first", [.. raised]);
        WriteOmitted(plan, output);
        WriteList(output, "Warnings, which can mean that the export is incomplete", plan.Warnings);
        output.WriteLine();
        if (plan.Named.Count > 0)
        {
            output.WriteLine("The file must cover every period and series of the sequences that it names.");
            output.WriteLine("A number that is in use but above those in the file can be issued again.");
        }

        if (plan.ResumesAll)
        {
            output.WriteLine(
                "--all states that no other numbers are in use in the whole cluster. It also resumes new names."
            );
        }

        if (plan.All?.Skip is not null && plan.Omitted.All(sequence => sequence.Format is not null))
        {
            output.WriteLine(
                "--skip has no effect, because no suspended sequence without a format is omitted. To raise a "
                    + "counter, use 'ordo seq advance NAME --after NUMBER'."
            );
        }
    }

    private static void WriteOmitted(ResumePlan plan, TextWriter output)
    {
        var skip = plan.ResumesAll ? $", skips {plan.All?.Skip:N0}" : "";
        var lines = plan.Omitted.Select(sequence =>
            $"{sequence.Name}: last number {FormatLast(sequence)}{(sequence.Format is null ? skip : "")}"
        );
        WriteList(
            output,
            plan.ResumesAll ? "Omitted sequences that --all resumes" : "Omitted sequences that stay suspended",
            [.. lines],
            limit: plan.All is null ? MaxListedItems : int.MaxValue
        );
    }

    private static string FormatLast(SequenceInfo sequence) =>
        SequenceUsage.HasIssuedNumbers(sequence) ? sequence.LastNumber ?? $"{sequence.LastId}" : "none";

    private static void WriteList(
        TextWriter output,
        string title,
        IReadOnlyList<string> items,
        int limit = MaxListedItems
    )
    {
        if (items.Count == 0)
        {
            return;
        }

        output.WriteLine($"{title}: {items.Count:N0}");
        foreach (var item in items.Take(limit))
        {
            output.WriteLine($"  {item}");
        }

        if (items.Count > limit)
        {
            output.WriteLine($"  and {items.Count - limit:N0} more, which --dry-run --json lists");
        }
    }
}
