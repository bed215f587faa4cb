using Ordo.Chord.Simulator.Charts;

namespace Ordo.Chord.Simulator.Experiments;

/// <summary>Something that was promised of the figures, and whether it is so.</summary>
/// <param name="Description">What is promised.</param>
/// <param name="Target">The limit.</param>
/// <param name="MeasuredValue">The figure.</param>
/// <param name="IsMet">Whether it is within the limit.</param>
internal sealed record AcceptanceCriterion(string Description, string Target, string MeasuredValue, bool IsMet)
{
    /// <summary>The word for a table.</summary>
    public string VerdictText => IsMet ? "holds" : "**missed**";
}

/// <summary>A table of the document.</summary>
/// <param name="Headers">The names of its columns.</param>
/// <param name="Rows">Its rows, each as long as the head.</param>
internal sealed record ReportTable(IReadOnlyList<string> Headers, IReadOnlyList<IReadOnlyList<string>> Rows);

/// <summary>A chart and the file that it goes to.</summary>
internal sealed record ChartFile(string FileName, Chart Chart);

/// <summary>What one experiment has to tell.</summary>
/// <param name="Title">Its heading.</param>
/// <param name="Methodology">What was done and how it is counted, in Markdown.</param>
/// <param name="PaperResults">What the paper found, and where it says so.</param>
/// <param name="Tables">The figures.</param>
/// <param name="Charts">The charts.</param>
/// <param name="Criteria">What was promised.</param>
internal sealed record ReportSection(
    string Title,
    string Methodology,
    string PaperResults,
    IReadOnlyList<ReportTable> Tables,
    IReadOnlyList<ChartFile> Charts,
    IReadOnlyList<AcceptanceCriterion> Criteria
);
