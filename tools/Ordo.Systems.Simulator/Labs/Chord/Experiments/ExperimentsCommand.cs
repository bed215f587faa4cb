using System.Diagnostics;
using System.Globalization;

namespace Ordo.Systems.Simulator.Labs.Chord.Experiments;

/// <summary>
/// <c>simulate chord experiments [--nodes N] [--seed S] [--out FOLDER]</c>: runs all experiments and writes the page
/// with their charts.
/// </summary>
internal static class ExperimentsCommand
{
    private const string Usage = "simulate chord experiments [--nodes N, 64 or more] [--seed S] [--out FOLDER]";

    private const string DefaultOutputFolder = "systems/Labs/Chord/docs";

    /// <summary>All experiments, in the order in which they appear in the report.</summary>
    public static IReadOnlyList<IExperiment> AllExperiments { get; } =
    [
        new PathLengthExperiment(),
        new KeysPerNodeExperiment(),
        new VirtualNodesExperiment(),
        new MassFailureExperiment(),
        new ChurnExperiment(ChurnExperiment.DefaultChurnRates),
    ];

    /// <summary>
    /// Runs the command. Returns 0 if all targets are met, 1 if one is missed, or 2 for invalid arguments.
    /// </summary>
    public static int Run(string[] args)
    {
        var (nodes, seed, folder) = (ExperimentSettings.PaperNodeCount, 1UL, DefaultOutputFolder);
        for (var i = 0; i < args.Length; i += 2)
        {
            var value = i + 1 < args.Length ? args[i + 1] : "";
            var isValid = args[i] switch
            {
                "--nodes" => int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out nodes)
                    && nodes >= ExperimentSettings.MinNodeCount,
                "--seed" => ulong.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out seed),
                "--out" => (folder = value).Length > 0,
                _ => false,
            };
            if (!isValid)
            {
                Console.Error.WriteLine($"Invalid argument '{args[i]} {value}'. Usage: {Usage}");
                return 2;
            }
        }

        return Run(new ExperimentSettings(nodes, seed, Console.Error), folder);
    }

    private static int Run(ExperimentSettings scale, string folder)
    {
        var stopwatch = Stopwatch.StartNew();
        var sections = new List<ReportSection>();
        foreach (var experiment in AllExperiments)
        {
            scale.ProgressWriter.WriteLine($"{experiment.Name} ({stopwatch.Elapsed.TotalSeconds:F0} s)");
            sections.Add(experiment.Run(scale));
        }

        ExperimentReportWriter.Write(folder, scale, sections);
        using var process = Process.GetCurrentProcess();
        scale.ProgressWriter.WriteLine(
            $"done in {stopwatch.Elapsed.TotalSeconds:F0} s, {process.PeakWorkingSet64 >> 20} MiB peak memory"
        );
        var criteria = sections.SelectMany(static section => section.Criteria).ToList();
        foreach (var criterion in criteria)
        {
            Console.WriteLine(
                $"{(criterion.IsMet ? "met   " : "MISSED")} {criterion.Description}: {criterion.MeasuredValue} ({criterion.Target})"
            );
        }

        return criteria.TrueForAll(static criterion => criterion.IsMet) ? 0 : 1;
    }
}
