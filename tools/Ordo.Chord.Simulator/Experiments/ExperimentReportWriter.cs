using System.Text;

namespace Ordo.Chord.Simulator.Experiments;

/// <summary>
/// Writes what the experiments have found: one page of Markdown and its charts. The same figures give the same bytes.
/// </summary>
internal static class ExperimentReportWriter
{
    private const string Introduction = """
        # How Chord behaves at scale

        Written by `./test simulate chord experiments`, charts and numbers alike; nothing here is edited by hand, and the same commit writes the same bytes. The nodes are those of the product (`Machine`),
        thousands of them in one process and on one thread; only time and network are simulated. Every message travels for 50 ms, and a node that does not answer within 500 ms counts as dead for the asker, who does not ask twice.
        Percentiles are the smallest value that so many per cent of the values do not exceed.

        Compared with: I. Stoica, R. Morris, D. Karger, M. F. Kaashoek, H. Balakrishnan, “Chord: A Scalable Peer-to-peer Lookup Service for Internet Applications”, SIGCOMM 2001, whose figures are named below.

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

    /// <summary>The page.</summary>
    public static string FormatMarkdown(ExperimentSettings scale, IReadOnlyList<ReportSection> sections)
    {
        var page = new StringBuilder(Introduction.ReplaceLineEndings("\n"));
        page.Append($"\nN = {Charts.NumberText.FormatWithThousandsSeparator(scale.NodeCount)}, seed {scale.Seed}.\n\n");
        var criteria = sections.SelectMany(static section => section.Criteria);
        AppendTable(
            page,
            new ReportTable(
                ["What", "Bar", "Ours", ""],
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
