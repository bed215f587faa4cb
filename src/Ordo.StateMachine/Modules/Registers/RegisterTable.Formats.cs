using System;
using System.Collections.Generic;
using System.Linq;

namespace Ordo.StateMachine;

// This file changes the format of a register. Numbers stay unique because a period keeps its format once it has a
// number, and because no two formats of a register can print the same text in different periods.
internal sealed partial class RegisterTable
{
    private CommandResult ChangeFormat(Register register, ChangeFormatCommand command, CommandContext context) =>
        ChangeFormat(register, command.FormatPattern, isExtended: true, context);

    private CommandResult SetFormat(Register register, SetFormatCommand command, CommandContext context) =>
        ChangeFormat(register, command.FormatPattern, register.Row.IsExtended, context);

    /// <param name="isExtended">False to apply the rules of feature level 1.</param>
    private CommandResult ChangeFormat(Register register, string pattern, bool isExtended, CommandContext context)
    {
        if (register.GetFormat(DateOnly.MaxValue).Pattern == pattern)
        {
            return CommandResult.Ok();
        }

        var (name, rule, _) = register.Row;
        if (NumberFormat.Validate(pattern, rule) is not null || (!isExtended && NumberFormat.IsExtended(pattern, rule)))
        {
            return CommandResult.FromStatus(CommandStatus.InvalidFormat);
        }

        var format = NumberFormat.Parse(pattern, rule);
        var example = format.FormatExample(_sequences.Find(name)!.Row.StartId, register.Series.LongestName);
        if ((CheckSeriesPresence(register, format.HasSeries) ?? CheckLength(register, example)) is { } rejection)
        {
            return rejection;
        }

        var effectiveFrom = register.NextUnusedPeriodStart;
        var voidPeriods = isExtended ? FindPeriodsWithNumbers(register, effectiveFrom) : [];
        if (rule.Kind == PeriodKind.None && (effectiveFrom != default || voidPeriods.Count > 0))
        {
            return CommandResult.FromStatus(CommandStatus.FormatImmutable);
        }

        var patternsByDate = new SortedList<DateOnly, string> { [effectiveFrom] = pattern };
        foreach (var periodStart in voidPeriods.Take(RegisterRules.MaxFormatHistory)) // More are rejected below.
        {
            patternsByDate[periodStart] = register.GetFormat(periodStart).Pattern;
            patternsByDate[rule.GetNextPeriodStartDate(periodStart)] = pattern;
        }

        var earlierDates = register
            .FormatRows.Select(static row => row.EffectiveFromDate)
            .Where(date => date < effectiveFrom)
            .ToList();
        if (earlierDates.Count + patternsByDate.Count > RegisterRules.MaxFormatHistory)
        {
            return CommandResult.FromStatus(CommandStatus.FormatLimitExceeded);
        }

        if (CheckRemainingFormats(register, earlierDates.Concat(voidPeriods), format, isExtended) is { } conflict)
        {
            return conflict;
        }

        var bytes = patternsByDate.Values.Sum(text =>
            RegisterFootprint.ForNumberFormat(name.Length, text.Length).MemoryBytes
        );
        if (CheckQuota(new QuotaUsage(0, bytes), context) is { } quotaRejection)
        {
            return quotaRejection;
        }

        foreach (var (date, text) in patternsByDate)
        {
            register.SetFormatFromPeriod(new NumberFormatRow(name, date, text, context.OwnerUserId));
        }

        if (isExtended)
        {
            register.MarkExtended();
        }

        return CommandResult.Ok();
    }

    /// <summary>Returns a rejection unless a new format may be used beside the formats of the given periods.</summary>
    private CommandResult? CheckRemainingFormats(
        Register register,
        IEnumerable<DateOnly> periodStarts,
        NumberFormat format,
        bool ignoreCase
    )
    {
        var remaining = periodStarts.Select(register.GetFormat).DistinctBy(static other => other.Pattern).ToList();
        if (register.HasSeries && remaining.Count >= SeriesRules.MaxFormatsPerRegister)
        {
            return CommandResult.FromStatus(CommandStatus.FormatLimitExceeded);
        }

        _contentHash.Work.CountScan(remaining.Count * format.MaxLayoutCellCount);
        return remaining.Exists(other => format.CanProduceSameTextAs(other, ignoreCase))
            ? CommandResult.FromStatus(CommandStatus.FormatConflict)
            : null;
    }

    /// <summary>Returns the first days of the periods from a date on that have issued a number, in order.</summary>
    private static List<DateOnly> FindPeriodsWithNumbers(Register register, DateOnly from) =>
        [
            .. register
                .Periods.Where(period =>
                    period.Row.PeriodStartDate >= from && period.Row.LastIssuedId >= period.Row.StartId
                )
                .Select(static period => period.Row.PeriodStartDate)
                .Distinct(),
        ];

    private static CommandResult? CheckSeriesPresence(Register register, bool hasSeries) =>
        (register.HasSeries, hasSeries) switch
        {
            (true, false) => CommandResult.FromStatus(CommandStatus.SeriesRequired),
            (false, true) => CommandResult.FromStatus(CommandStatus.SeriesNotAllowed),
            _ => null,
        };

    private static CommandResult? CheckLength(Register register, string number) =>
        register.Row.MaxLength > 0 && number.Length > register.Row.MaxLength
            ? CommandResult.FromStatus(CommandStatus.NumberTooLong, new OverlongNumber(number, register.Row.MaxLength))
            : null;
}
