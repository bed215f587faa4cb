using System.Text;

namespace Ordo.Systems.Simulator.Labs.Chord.Experiments;

/// <summary>Writes the experiment results as a Markdown page with charts. The output is deterministic.</summary>
internal static class ExperimentReportWriter
{
    private const string Introduction = """
        # How Chord behaves at scale

        Use this page to see how lookups and key distribution behave in large rings. It repeats the experiments of I.
        Stoica, R. Morris, D. Karger, M. F. Kaashoek and H. Balakrishnan, “Chord: A Scalable Peer-to-peer Lookup Service
        for Internet Applications”, SIGCOMM 2001. Figure numbers refer to that paper.

        The experiments run the production node code on one thread, with simulated time and a simulated network. Every
        message takes 50 ms. A node treats a peer as failed if it does not respond within 500 ms, and does not retry.
        Percentiles use the nearest-rank method.

        `./test simulate chord experiments` generates this page and its charts deterministically. To change the text,
        edit `tools/Ordo.Systems.Simulator/Labs/Chord/Experiments`.

        """;

    /// <summary>Writes the page and its charts into a folder.</summary>
    public static void Write(string folder, ExperimentSettings scale, IReadOnlyList<ReportSection> sections)
    {
        Directory.CreateDirectory(folder);
        foreach (var chartFile in sections.SelectMany(static section => section.Charts))
        {
            File.WriteAllText(
                Path.Combine(folder, chartFile.FileName),
                Charts.SvgChartRenderer.Render(chartFile.Chart)
            );
        }

        File.WriteAllText(Path.Combine(folder, "SCALE.md"), FormatMarkdown(scale, sections));
    }

    public static string FormatMarkdown(ExperimentSettings scale, IReadOnlyList<ReportSection> sections)
    {
        var page = new StringBuilder(Introduction.ReplaceLineEndings("\n"));
        page.Append($"\nN = {Charts.NumberText.FormatWithThousandsSeparator(scale.NodeCount)}, seed {scale.Seed}.\n\n");
        var criteria = sections.SelectMany(static section => section.Criteria);
        AppendTable(
            page,
            new ReportTable(
                ["Measurement", "Target", "Result", ""],
                [
                    .. criteria.Select(static criterion =>
                        (IReadOnlyList<string>)
                            [criterion.Description, criterion.Target, criterion.MeasuredValue, criterion.VerdictText]
                    ),
                ]
            )
        );
        foreach (var section in sections)
        {
            AppendSection(page, section);
        }

        return page.ToString();
    }

    private static void AppendSection(StringBuilder page, ReportSection section)
    {
        page.Append($"\n## {section.Title}\n\n{section.Methodology}\n\n*In the paper:* {section.PaperResults}\n");
        foreach (var chartFile in section.Charts)
        {
            page.Append($"\n![{chartFile.Chart.Title}. {chartFile.Chart.Description}]({chartFile.FileName})\n");
        }

        foreach (var table in section.Tables)
        {
            page.Append('\n');
            AppendTable(page, table);
        }
    }

    private static void AppendTable(StringBuilder page, ReportTable table)
    {
        page.Append(
            $"| {string.Join(" | ", table.Headers)} |\n|{string.Concat(table.Headers.Select(static _ => "---|"))}\n"
        );
        foreach (var row in table.Rows)
        {
            page.Append($"| {string.Join(" | ", row)} |\n");
        }
    }
}
