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

        var remainingFormats = register
            .FormatRows.Select(static row => row.EffectiveFromDate)
            .Where(date => date < effectiveFrom)
            .Concat(voidPeriods)
            .Select(register.GetFormat)
            .DistinctBy(static remaining => remaining.Pattern)
            .ToList();
        if (register.HasSeries && remainingFormats.Count >= SeriesRules.MaxFormatsPerRegister)
        {
            return CommandResult.FromStatus(CommandStatus.FormatLimitExceeded);
        }

        if (remainingFormats.Exists(remaining => format.CanProduceSameTextAs(remaining, ignoreCase: isExtended)))
        {
            return CommandResult.FromStatus(CommandStatus.FormatConflict);
        }

        var patternsByDate = new SortedList<DateOnly, string> { [effectiveFrom] = pattern };
        foreach (var periodStart in voidPeriods)
        {
            patternsByDate[periodStart] = register.GetFormat(periodStart).Pattern;
            patternsByDate[rule.GetNextPeriodStartDate(periodStart)] = pattern;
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
