using System.CommandLine;
using Ordo.CommandLine;
using Ordo.StateMachine;

namespace Ordo.Cli.Registers;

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
}
