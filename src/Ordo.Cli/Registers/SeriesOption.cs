using System.CommandLine;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.StateMachine;

namespace Ordo.Cli.Commands;

/// <summary><c>--series</c>: selects one series of a sequence.</summary>
internal sealed class SeriesOption : Option<string>
{
    public SeriesOption(string description)
        : base("--series")
    {
        Description = description;
        HelpName = "SERIES";
        CustomParser = CliOptions.CreateValidatingParser(static text =>
            text is { Length: > 0 } ? SeriesRules.Validate(text) : "--series is empty"
        );
    }

    /// <summary>Returns the handle of a series, or the given handle if the option was omitted.</summary>
    public static ISequence Apply(ISequence sequence, string? series) =>
        series is null ? sequence : sequence.WithSeries(series);
}
