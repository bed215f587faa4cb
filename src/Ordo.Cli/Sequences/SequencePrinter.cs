using System.Globalization;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.Primitives;
using Ordo.Server.Json;
using Ordo.Server.Options;

namespace Ordo.Cli.Sequences;

/// <summary>Describes sequences as text.</summary>
internal static class SequencePrinter
{
    public const string HourFormat = "yyyy-MM-dd'T'HH:mm'Z'";

    private const int MaxListedCounters = 20;

    public static void WarnIfSuspended(SequenceInfo? sequence)
    {
        if (sequence is { Suspended: true })
        {
            StandardError.WriteLine(
                $"'{sequence.Name}' is suspended after a restore. Resume it with 'ordo seq resume --used FILE'."
            );
        }
    }

    public static string DescribeCreation(SequenceInfo sequence) =>
        sequence.AlreadyExisted == true ? $"exists {sequence.Name}" : $"created {sequence.Name}";

    /// <remarks>The start matters, because another system may have issued the IDs before it.</remarks>
    public static string FormatLastId(SequenceInfo sequence) =>
        sequence switch
        {
            { Format: null } when sequence.LastId < sequence.Start => $"none, begins with {sequence.Start}",
            { Format: not null, LastNumber: null } => "none",
            _ => $"{sequence.LastId}",
        };

    public static bool IsExhausted(SequenceInfo sequence) =>
        sequence.Format is null && sequence.LastId > long.MaxValue - sequence.Step;

    public static string FormatLastUse(SequenceInfo sequence) =>
        sequence.LastUsedAt?.UtcDateTime.ToString(HourFormat, CultureInfo.InvariantCulture) ?? "unknown";

    public static IEnumerable<string> Describe(SequenceInfo sequence)
    {
        yield return $"name: {sequence.Name}";
        if (sequence.Suspended)
        {
            yield return "state: suspended after a restore, until you run 'ordo seq resume'";
        }

        if (IsExhausted(sequence))
        {
            yield return "state: exhausted, because no further ID is possible";
        }

        yield return $"last ID: {FormatLastId(sequence)}";
        yield return $"step: {sequence.Step}";
        yield return $"key retention: {SettingText.FormatDuration(sequence.KeyRetention)}";
        yield return $"last used: {FormatLastUse(sequence)}";
        if (sequence.Register is not { } register)
        {
            yield break;
        }

        yield return $"format: {register.Formats[^1].Format}";
        yield return $"period: {ApiJson.GetName(register.Period)}";
        if (register.YearStart != default)
        {
            yield return $"year start: {register.YearStart}";
        }

        if (register.Chronological)
        {
            yield return "chronological: yes";
        }

        if (register.MaxLength is { } maxLength)
        {
            yield return $"max length: {maxLength}";
        }

        if (register.Formats.Count > 1)
        {
            yield return $"formats: {string.Join(", then ", register.Formats.Select(DescribeFormat))}";
        }

        if (register.TrimmedThrough is { } trimmedThrough)
        {
            yield return $"trimmed through: {trimmedThrough}, last {register.LastTrimmedNumber}";
        }

        if (register.PermanentlyClosedThrough != register.TrimmedThrough)
        {
            yield return $"permanently closed through: {register.PermanentlyClosedThrough}";
        }

        var hiddenCount = register.OmittedPeriodCount + register.Periods.Count - MaxListedCounters;
        if (hiddenCount > 0)
        {
            var report = ShellCommand.Mention($"ordo seq report {sequence.Name} --period PERIOD");
            yield return $"earlier counters that are not shown: {hiddenCount} (see {report})";
        }

        foreach (var period in register.Periods.TakeLast(MaxListedCounters))
        {
            var last = period.LastNumber is null ? $"begins with {period.Start}" : $"last {period.LastNumber}";
            var trimmed = period.Trimmed ? ", trimmed" : "";
            var closed = period.ClosedAt is { } closedAt ? $", closed on {closedAt.UtcDateTime:yyyy-MM-dd}" : "";
            var series = period.Series is null ? "" : $", series {period.Series}";
            var skipped = period.SkippedCount > 0 ? $", {period.SkippedCount} skipped" : "";
            var restored = period.RestoredCount > 0 ? $", {period.RestoredCount} restored" : "";
            var counts = $"{period.IssuedCount} issued, {period.VoidedCount} void{skipped}{restored}";
            yield return $"{period.Name}{series}: {last}, {counts}{closed}{trimmed}";
        }
    }

    public static string DescribeFormatChange(string pattern, SequenceInfo changed)
    {
        var start = new RegisterFormatInfo { FromPeriod = changed.FormatFromPeriod, Format = pattern };
        var kept = changed.Register?.Formats.SkipWhile(format => format != start).ElementAtOrDefault(1);
        return kept is null
            ? DescribeFormat(start)
            : $"{DescribeFormat(start)}, except in periods that already have numbers, such as {kept.FromPeriod}";
    }

    private static string DescribeFormat(RegisterFormatInfo format) =>
        format.FromPeriod is null ? format.Format : $"{format.Format} from {format.FromPeriod} on";
}
