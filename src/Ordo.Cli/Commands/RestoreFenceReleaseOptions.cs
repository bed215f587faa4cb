using System.CommandLine;
using System.Globalization;
using Ordo.CommandLine;
using Ordo.StateMachine;

namespace Ordo.Cli.Commands;

/// <summary>
/// The options that specify where sequences continue after a restore. A restored sequence could repeat IDs that were
/// issued after the backup. The restore therefore blocks the sequence from issuing IDs. The block is called a fence,
/// and these options remove it.
/// </summary>
internal sealed class RestoreFenceReleaseOptions
{
    private static readonly char[] NameAndNumberSeparators = ['=', ' ', '\t', ',', ';'];

    private readonly Option<string[]> _lastUsedNumbersOption = new("--above")
    {
        Description =
            "A sequence and the last ID that it issued, such as tickets=1236. The sequence continues after that ID. "
            + "If the sequence has a format, give the formatted number. If its numbering restarts or has series, "
            + "give the last number of each period and series. You can also pass a file with "
            + "one NAME=ID per line. Can be repeated.",
        HelpName = "NAME=ID|FILE",
        AllowMultipleArgumentsPerToken = false,
    };

    private readonly Option<long?> _skipIdCountOption = CliOptions.IntegerOption(
        "--advance",
        "Make each restored sequence skip this many IDs and then continue. To avoid duplicates, skip at least as "
            + "many IDs as any sequence issued after the backup. This option does not apply to sequences with a "
            + "format, or to those named in --above.",
        1,
        long.MaxValue
    );
    private readonly Option<bool> _assumeBackupCompleteOption = new("--assume-complete")
    {
        Description =
            "Assume that no IDs were issued after the backup. Sequences that are not named in --above "
            + "continue after their last ID in the backup.",
    };

    private readonly Option<bool> _allowNewNamesOption = new("--allow-new-names")
    {
        Description =
            "Unblock all sequence names that are not in the backup. A restore blocks these names, because a "
            + "sequence created after the backup would start over and repeat its IDs. If you created sequences "
            + "after the backup, first pass their last IDs to --above.",
    };

    private readonly Option<string[]> _allowNewPeriodsOption = new("--allow-new-periods")
    {
        Description =
            "Let this sequence issue numbers for periods and series that are not in the backup. If "
            + "the sequence already used any of them, also pass the last number of each to --above. Otherwise the "
            + "sequence issues their numbers again. Can be repeated.",
        HelpName = "NAME",
        AllowMultipleArgumentsPerToken = false,
    };

    private readonly Option<string[]> _neverUsedSequencesOption = new("--never-used")
    {
        Description =
            "Unblock a sequence that has never issued a number, either before or after the backup. Can be repeated.",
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

    /// <summary>
    /// Converts the options to commands that let restored sequences issue IDs again. Commands for a single sequence
    /// come before commands for all sequences. Pass each command to <see cref="ResolveId"/> before it is applied.
    /// </summary>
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
            .Select(numbers => new ReleaseFenceCommand(numbers.Key) { LastUsedNumbers = [.. numbers] })
            .ToList();

        foreach (var name in parsed.GetValue(_neverUsedSequencesOption) ?? [])
        {
            releases.Add(new ReleaseFenceCommand(EnsureValidName(name)) { IsSequenceNeverUsed = true });
        }

        // Set the last used numbers first, and only then unblock the periods that are not in the backup. For example, a
        // backup from 2026 has no numbers for 2027. In the opposite order, the sequence could issue the first numbers
        // of 2027 again.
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

    /// <summary>Turns the value of <c>--above</c> into an ID if its sequence has no format.</summary>
    /// <remarks>The text alone cannot decide this, because a format may print only digits.</remarks>
    /// <exception cref="CommandException">The command has several IDs.</exception>
    public static ReleaseFenceCommand ResolveId(ReleaseFenceCommand release, bool hasFormat)
    {
        if (hasFormat || release.LastUsedNumbers.Count == 0 || !release.LastUsedNumbers.All(IsId))
        {
            return release;
        }

        return release.LastUsedNumbers is [var lastId]
            ? new ReleaseFenceCommand(release.SequenceName, long.Parse(lastId, CultureInfo.InvariantCulture))
            : throw new CommandException(
                $"--above names '{release.SequenceName}' twice.",
                CommandException.UsageExitCode
            );

        static bool IsId(string text) =>
            long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var id) && $"{id}" == text;
    }

    /// <summary>
    /// Returns the line to print after a command has unblocked restored sequences. A restore blocks sequences so that
    /// they cannot repeat IDs.
    /// </summary>
    /// <param name="release">The command that succeeded.</param>
    /// <param name="existed">
    /// Whether the sequence existed before the command. Ignored unless the operator stated the sequence's last issued
    /// ID.
    /// </param>
    /// <param name="exists">
    /// Whether the sequence exists after the command. Ignored unless the operator stated the sequence's last issued ID.
    /// </param>
    public static string FormatReleaseResult(ReleaseFenceCommand release, bool existed, bool exists) =>
        release switch
        {
            { LastUsedId: > 0 } when !exists =>
                $"{release.SequenceName} stays removed, because it was deleted before the backup was taken. To "
                    + "use the sequence again, run 'ordo seq create' and then pass its last ID to 'ordo seq "
                    + "release --above'",
            { LastUsedId: > 0 } when !existed =>
                $"{release.SequenceName} did not exist and was created with start 1, step 1 and no format; its "
                    + $"next ID is {release.LastUsedId + 1}. If you need other settings, see "
                    + "docs/guides/runbooks/back-up-and-restore.md.",
            { AllowNewNamesOrPeriods: true, SequenceName: "" } => "sequences that are not in the backup can now be "
                + "created and issue IDs",
            { AllowNewNamesOrPeriods: true } => $"{release.SequenceName} can now issue numbers for periods and "
                + "series that are not in the backup",
            { LastUsedNumbers.Count: > 0 } =>
                $"{release.SequenceName} continues above {string.Join(" and ", release.LastUsedNumbers)}; "
                    + "this unblocks only the period and series that each listed number belongs to. "
                    + "To unblock future periods, use --allow-new-periods.",
            { SequenceName.Length: > 0 } => $"{release.SequenceName} is released",
            { SkipIdCount: > 0 } =>
                "the sequences in the backup can issue IDs again, unless they have a format or were still blocked "
                    + "by an earlier restore. To unblock those, run 'ordo seq release --above NAME=NUMBER' with "
                    + "the last issued number. Do the same for sequences created after the backup. Then allow new "
                    + "sequences with 'ordo seq release --allow-new-names'.",
            _ => "all sequences can issue IDs again, except those that were still blocked by an earlier restore "
                + "when the backup was taken. To unblock such a sequence, pass its last ID to 'ordo seq release "
                + "--above'.",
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
                $"{source} must be NAME=ID, not '{line}'. NAME is a sequence, and ID is the last ID or formatted "
                    + "number that it issued.",
                CommandException.UsageExitCode
            );
    }
}
