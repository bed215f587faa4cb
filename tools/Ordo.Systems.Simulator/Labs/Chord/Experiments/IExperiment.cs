namespace Ordo.Systems.Simulator.Labs.Chord.Experiments;

/// <summary>The settings that all experiments share.</summary>
/// <param name="NodeCount">The number of nodes in the large rings, at least 64.</param>
/// <param name="Seed">The seed.</param>
/// <param name="ProgressWriter">Receives progress messages.</param>
internal sealed record ExperimentSettings(int NodeCount, ulong Seed, TextWriter ProgressWriter)
{
    /// <summary>The smallest ring size that gives meaningful results.</summary>
    public const int MinNodeCount = 64;

    /// <summary>The ring size that the paper uses.</summary>
    public const int PaperNodeCount = 10_000;

    /// <summary>Scales a count by the ratio of the configured ring size to the paper's ring size.</summary>
    public int ScaleByNodeCount(int fullCount) => Math.Max(1, (int)((long)fullCount * NodeCount / PaperNodeCount));
}

/// <summary>An experiment from the Chord paper.</summary>
internal interface IExperiment
{
    /// <summary>The name shown in progress messages.</summary>
    string Name { get; }

    ReportSection Run(ExperimentSettings scale);
}
