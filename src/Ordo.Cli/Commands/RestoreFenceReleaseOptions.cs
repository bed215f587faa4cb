using System.CommandLine;
using System.Globalization;
using Ordo.CommandLine;
using Ordo.StateMachine;

namespace Ordo.Cli.Commands;

/// <summary>The options that lift the fences of a restored cluster.</summary>
internal sealed class RestoreFenceReleaseOptions
{
    private static readonly char[] NameAndNumberSeparators = ['=', ' ', '\t', ',', ';'];

    private readonly Option<string[]> _lastUsedNumbersOption = new("--above")
    {
        Description =
            "The last ID in use, above which the sequence continues. For a sequence with a format, specify the last "
            + "formatted number of each period. A file can list one value per line. Can be repeated.",
        HelpName = "NAME=ID|FILE",
        AllowMultipleArgumentsPerToken = false,
    };

    private readonly Option<long?> _skipIdCountOption = CliOptions.IntegerOption(
        "--advance",
        "Skip this many IDs in all other sequences of the backup.",
        1,
        long.MaxValue
    );
    private readonly Option<bool> _assumeBackupCompleteOption = new("--assume-complete")
    {
        Description = "Assume that no IDs were issued after the backup. All other sequences continue from it.",
    };

    private readonly Option<bool> _allowNewNamesOption = new("--allow-new-names")
    {
        Description =
            "Allow sequence names that the backup does not know. First use --above for every sequence that "
            + "was created after the backup. Everything else stays fenced.",
    };

    private readonly Option<string[]> _allowNewPeriodsOption = new("--allow-new-periods")
    {
        Description =
            "Allow the periods of this sequence that the backup does not know. First use --above for every "
            + "period that began after the backup. Can be repeated.",
        HelpName = "NAME",
        AllowMultipleArgumentsPerToken = false,
    };

    private readonly Option<string[]> _neverUsedSequencesOption = new("--never-used")
    {
        Description = "Release this sequence because it has never issued a number. Can be repeated.",
        HelpName = "NAME",
        AllowMultipleArgumentsPerToken = false,
    };

    public void AddTo(CliCommand command)
    {
        command.Add(_lastUsedNumbersOption);
        command.Add(_neverUsedSequencesOption);
        command.Add(_skipIdCountOption);
        command.Add(_assumeBackupCompleteOption);
        command.Add(_allowNewNamesOption);
        command.Add(_allowNewPeriodsOption);
    }

    /// <summary>Returns the requested releases, if any. Those for individual sequences come first.</summary>
    /// <exception cref="CommandException">A value is invalid, or the options contradict each other.</exception>
    public IReadOnlyList<ReleaseFenceCommand> ParseReleaseCommands(ParseResult parsed)
    {
        var (advance, assumeComplete) = (
            parsed.GetValue(_skipIdCountOption),
            parsed.GetValue(_assumeBackupCompleteOption)
        );
        if (advance is not null && assumeComplete)
        {
            throw new CommandException(
                "Give --advance or --assume-complete, not both.",
                CommandException.UsageExitCode
            );
        }

        var releases = (parsed.GetValue(_lastUsedNumbersOption) ?? [])
            .SelectMany(ReadLastIssuedNumbers)
            .GroupBy(entry => entry.Name, entry => entry.Number)
            .Select(CreateReleaseFenceCommand)
            .ToList();

        foreach (var name in parsed.GetValue(_neverUsedSequencesOption) ?? [])
        {
            releases.Add(new ReleaseFenceCommand(EnsureValidName(name)) { IsSequenceNeverUsed = true });
        }

        // These come after the last numbers, so that nothing is allowed as new before its number is stated.
        foreach (var name in parsed.GetValue(_allowNewPeriodsOption) ?? [])
        {
            releases.Add(new ReleaseFenceCommand(EnsureValidName(name)) { AllowNewNamesOrPeriods = true });
        }

        if (advance is not null || assumeComplete)
        {
            releases.Add(new ReleaseFenceCommand("", SkipIdCount: advance ?? 0));
        }

        if (parsed.GetValue(_allowNewNamesOption))
        {
            releases.Add(new ReleaseFenceCommand("") { AllowNewNamesOrPeriods = true });
        }

        return releases;
    }

    /// <summary>Describes what a successful release did.</summary>
    /// <param name="release">The release.</param>
    /// <param name="existed">Whether the sequence existed before. It matters only if a last ID was stated.</param>
    /// <param name="exists">Whether the sequence exists now. It matters only if a last ID was stated.</param>
    public static string FormatReleaseResult(ReleaseFenceCommand release, bool existed, bool exists) =>
        release switch
        {
            { LastUsedId: > 0 } when !exists =>
                $"{release.SequenceName} stays removed; to use it again, create it and then state its last ID again",
            { LastUsedId: > 0 } when !existed =>
                $"{release.SequenceName} did not exist and was created with start 1, step 1 and no format; "
                    + "its next ID is "
                    + $"{release.LastUsedId + 1}. "
                    + $"For other settings, run 'ordo seq rm {release.SequenceName}', create it with "
                    + "'ordo seq create', and then release it again.",
            { AllowNewNamesOrPeriods: true, SequenceName: "" } => "new sequence names are allowed",
            { AllowNewNamesOrPeriods: true } => $"new periods of {release.SequenceName} are allowed",
            { LastUsedNumbers.Count: > 0 } =>
                $"{release.SequenceName} continues above {string.Join(" and ", release.LastUsedNumbers)}; this does not release "
                    + "its other periods, including future ones (see --allow-new-periods)",
            { SequenceName.Length: > 0 } => $"{release.SequenceName} is released",
            { SkipIdCount: > 0 } =>
                "all sequences of the backup are released, except those with a format and those that were already "
                    + "fenced in the backup; this does not allow new names (see --allow-new-names)",
            _ => "all sequences are released, except those that were already fenced in the backup",
        };

    private static string EnsureValidName(string name) =>
        SequenceRules.ValidateName(name) is { } error
            ? throw new CommandException(error, CommandException.UsageExitCode)
            : name;

    private static IEnumerable<(string Name, string Number)> ReadLastIssuedNumbers(string text)
    {
        if (text.Contains('=', StringComparison.Ordinal))
        {
            return [ParseLastIssuedLine(text, "--above")];
        }

        try
        {
            return File.ReadLines(text)
                .Select((line, number) => (Line: line.Trim(), Number: number + 1))
                .Where(line => line.Line.Length > 0 && line.Line[0] != '#')
                .Select(line => ParseLastIssuedLine(line.Line, $"'{text}' line {line.Number}"))
                .ToList();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new CommandException(
                $"--above must be NAME=ID or a file with such lines, not '{text}'.",
                CommandException.UsageExitCode
            );
        }
    }

    /// <summary>Creates the release for one sequence, from one ID or from one formatted number per period.</summary>
    /// <remarks>A plain integer is sent as an ID. The cluster decides whether it is a formatted number.</remarks>
    private static ReleaseFenceCommand CreateReleaseFenceCommand(IGrouping<string, string> lastNumbers)
    {
        if (
            !lastNumbers.All(static number =>
                long.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var id) && $"{id}" == number
            )
        )
        {
            return new ReleaseFenceCommand(lastNumbers.Key) { LastUsedNumbers = [.. lastNumbers] };
        }

        return lastNumbers.Count() == 1
            ? new ReleaseFenceCommand(lastNumbers.Key, long.Parse(lastNumbers.Single(), CultureInfo.InvariantCulture))
            : throw new CommandException($"--above names '{lastNumbers.Key}' twice.", CommandException.UsageExitCode);
    }

    private static (string Name, string Number) ParseLastIssuedLine(string line, string source)
    {
        var parts = line.Split(
            NameAndNumberSeparators,
            2,
            StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries
        );
        return
            parts.Length == 2
            && parts[1].Any(char.IsAsciiDigit)
            && new ReleaseFenceCommand(parts[0]) { LastUsedNumbers = [parts[1]] }.Validate() is null
            ? (parts[0], parts[1])
            : throw new CommandException(
                $"{source} must be NAME=ID, the name of a sequence and its last ID or number in use, not '{line}'.",
                CommandException.UsageExitCode
            );
    }
}
