using System;
using System.Collections.Generic;
using System.Linq;

namespace Ordo.StateMachine;

// This file changes the format of a register. Numbers stay unique because a period keeps its format once it has a
// number, and because no two formats of a register can print the same text in different periods.
internal sealed partial class RegisterTable
{
    private CommandResult ChangeFormat(Register register, ChangeFormatCommand command, CommandContext context)
    {
        var (rule, pattern) = (register.Row.PeriodRule, command.FormatPattern);
        DateOnly from;
        if (command.FromPeriod.Length == 0)
        {
            from = register.FindNextUnusedPeriodStart();
        }
        else if (!rule.TryParsePeriodName(command.FromPeriod, out from))
        {
            return RejectPeriodName(register);
        }
        else if (register.GetFormat(from).Pattern != pattern && IsUsed(register, from))
        {
            return CommandResult.FromStatus(CommandStatus.FormatImmutable);
        }
        else if (register.LastPermanentlyClosedPeriod is { } closed && from <= closed)
        {
            from = rule.GetNextPeriodStartDate(closed);
        }

        var previousRows = register.FormatRows.ToList();
        if (ScheduleFormat(register, pattern, from, context) is { } rejection)
        {
            return rejection;
        }

        // The format begins earlier if it is already in use, and later if the first periods have void numbers.
        var rows = register.FormatRows;
        var current = rows.LastOrDefault(row => row.EffectiveFromDate <= from).EffectiveFromDate;
        var start = rows.First(row =>
            row.EffectiveFromDate >= current && row.FormatPattern == pattern
        ).EffectiveFromDate;
        var changed = new ChangedFormat(start == default ? "" : rule.GetPeriodName(start));
        return CommandResult.Ok(hasChanged: !rows.SequenceEqual(previousRows), changed);
    }

    private static bool IsUsed(Register register, DateOnly periodStart) =>
        register.IsPermanentlyClosed(periodStart) || register.Periods.GetTotals(periodStart).UsedCount > 0;

    /// <summary>Sets the format from a period on and returns null, or returns a rejection.</summary>
    private CommandResult? ScheduleFormat(Register register, string pattern, DateOnly from, CommandContext context)
    {
        var (name, rule) = (register.Row.RegisterName, register.Row.PeriodRule);
        var keptPeriods = register.FindPeriodsWithNumbers(from);
        var rows = PlanFormats(register, new NumberFormatRow(from, pattern, context.OwnerUserId), keptPeriods);
        if (rows.Select(WithoutOwner).SequenceEqual(register.FormatRows.Select(WithoutOwner)))
        {
            return null;
        }

        if (NumberFormat.Validate(pattern, rule) is not null)
        {
            return CommandResult.FromStatus(CommandStatus.InvalidFormat);
        }

        var format = NumberFormat.Parse(pattern, rule);
        var example = format.FormatExample(_sequences.Find(name)!.Row.StartId, register.Series.LongestName);
        var bytes = rows.Where(row => row.EffectiveFromDate >= from)
            .Sum(row => RegisterFootprint.ForNumberFormat(row.FormatPattern.Length).MemoryBytes);
        var rejection = CheckSeriesPresence(register, format.HasSeries)
            ?? CheckLength(register, example)
            ?? CheckPlannedFormats(register, rows, format)
            ?? CheckQuota(new QuotaUsage(0, bytes), context);
        if (rejection is not null)
        {
            return rejection;
        }

        rows.ForEach(register.SetFormatFromPeriod);
        return null;

        static NumberFormatRow WithoutOwner(NumberFormatRow row) => row with { OwnerUserId = 0 };
    }

    /// <summary>Returns all formats that a register would have after a change. Neighbors always differ.</summary>
    /// <param name="keptPeriods">The first days of the periods that the change must leave out, in order.</param>
    private static List<NumberFormatRow> PlanFormats(
        Register register,
        NumberFormatRow change,
        IEnumerable<DateOnly> keptPeriods
    )
    {
        var rows = register.FormatRows.Where(row => row.EffectiveFromDate < change.EffectiveFromDate).ToList();
        Append(change.EffectiveFromDate, change.FormatPattern);
        foreach (var periodStart in keptPeriods)
        {
            Append(periodStart, register.GetFormat(periodStart).Pattern);
            Append(register.Row.PeriodRule.GetNextPeriodStartDate(periodStart), change.FormatPattern);
        }

        return rows;

        void Append(DateOnly from, string pattern)
        {
            if (rows.Count > 0 && rows[^1].EffectiveFromDate == from)
            {
                rows.RemoveAt(rows.Count - 1);
            }

            if (rows.Count == 0 || rows[^1].FormatPattern != pattern)
            {
                rows.Add(change with { EffectiveFromDate = from, FormatPattern = pattern });
            }
        }
    }

    /// <summary>Returns a rejection unless a new format may be used beside the other formats of a plan.</summary>
    private CommandResult? CheckPlannedFormats(Register register, List<NumberFormatRow> rows, NumberFormat format)
    {
        if (register.Row.PeriodRule.Kind == PeriodKind.None && rows.Count > 1)
        {
            return CommandResult.FromStatus(CommandStatus.FormatImmutable);
        }

        if (rows.Count > RegisterRules.MaxFormatHistory)
        {
            return CommandResult.FromStatus(CommandStatus.FormatLimitExceeded);
        }

        var remaining = rows.Where(row => row.FormatPattern != format.Pattern)
            .DistinctBy(static row => row.FormatPattern)
            .Select(row => register.GetFormat(row.EffectiveFromDate))
            .ToList();
        if (register.HasSeries && remaining.Count >= SeriesRules.MaxFormatsPerRegister)
        {
            return CommandResult.FromStatus(CommandStatus.FormatLimitExceeded);
        }

        services.Work.CountScan(remaining.Count * format.MaxLayoutCellCount);
        return remaining.Exists(format.CanProduceSameTextAs)
            ? CommandResult.FromStatus(CommandStatus.FormatConflict)
            : null;
    }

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
