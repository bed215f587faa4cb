using Ordo.Chord.Simulator.Charts;

namespace Ordo.Chord.Simulator.Experiments;

/// <summary>A target for a measurement, and whether it was met.</summary>
/// <param name="Description">The quantity that is measured.</param>
/// <param name="Target">The limit.</param>
/// <param name="MeasuredValue">The result.</param>
/// <param name="IsMet">Whether it is within the limit.</param>
internal sealed record AcceptanceCriterion(string Description, string Target, string MeasuredValue, bool IsMet)
{
    public string VerdictText => IsMet ? "met" : "**missed**";
}

/// <summary>A table of the document.</summary>
/// <param name="Headers">The names of its columns.</param>
/// <param name="Rows">The rows, each with one cell per header.</param>
internal sealed record ReportTable(IReadOnlyList<string> Headers, IReadOnlyList<IReadOnlyList<string>> Rows);

/// <summary>A chart and its file name.</summary>
internal sealed record ChartFile(string FileName, Chart Chart);

/// <summary>The report of one experiment.</summary>
/// <param name="Title">Its heading.</param>
/// <param name="Methodology">What was done and how it is counted, in Markdown.</param>
/// <param name="PaperResults">What the paper found, and where it says so.</param>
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
