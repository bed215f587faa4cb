using Ordo.Systems.Simulator.Labs.Chord.Charts;

namespace Ordo.Systems.Simulator.Labs.Chord.Experiments;

/// <summary>A target for a measurement, and whether it was met.</summary>
/// <param name="Description">The quantity that is measured.</param>
/// <param name="Target">The required result, formatted for the report.</param>
/// <param name="MeasuredValue">The result.</param>
/// <param name="IsMet">Whether the measured value meets the target.</param>
internal sealed record AcceptanceCriterion(string Description, string Target, string MeasuredValue, bool IsMet)
{
    public string VerdictText => IsMet ? "met" : "**missed**";
}

/// <summary>A table in the experiment report.</summary>
/// <param name="Headers">The names of its columns.</param>
/// <param name="Rows">The rows, each with one cell per header.</param>
internal sealed record ReportTable(IReadOnlyList<string> Headers, IReadOnlyList<IReadOnlyList<string>> Rows);

/// <summary>A chart and its file name.</summary>
internal sealed record ChartFile(string FileName, Chart Chart);

/// <summary>The report of one experiment.</summary>
/// <param name="Title">The heading of the report section.</param>
/// <param name="Methodology">A description of the experiment's setup and metrics, in Markdown.</param>
/// <param name="PaperResults">The corresponding results in the Chord paper, with references to its figures.</param>
/// <param name="Tables">The results.</param>
/// <param name="Charts">The charts.</param>
/// <param name="Criteria">The targets that the results must meet.</param>
internal sealed record ReportSection(
    string Title,
    string Methodology,
    string PaperResults,
    IReadOnlyList<ReportTable> Tables,
    IReadOnlyList<ChartFile> Charts,
    IReadOnlyList<AcceptanceCriterion> Criteria
);
