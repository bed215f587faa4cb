using System;
using System.Linq;

namespace Ordo.StateMachine;

// This file closes, reopens and trims the periods of a register.
internal sealed partial class RegisterTable
{
    private CommandResult CloseOrReopenPeriod(Register register, ClosePeriodCommand close, CommandContext context)
    {
        if (!register.Row.PeriodRule.TryParsePeriodName(close.PeriodName, out var periodStart))
        {
            return RejectPeriodName(register);
        }

        if (register.IsTrimmed(periodStart) || register.IsPermanentlyClosed(periodStart))
        {
            return close.IsClosed
                ? CommandResult.Ok(hasChanged: false)
                : CommandResult.FromStatus(CommandStatus.PeriodTrimmed);
        }

        var isClosed = register.GetClosedAtMs(periodStart) > 0;
        if (isClosed == close.IsClosed)
        {
            return CommandResult.Ok(hasChanged: false);
        }

        // Closing a period that has entries comes before trimming it, so it must work in a full cluster.
        var isUnused = !register.Periods.EnumerateSeries(periodStart).Any();
        if (isUnused && CheckQuota(RegisterFootprint.PerNewPeriod, context) is { } rejection)
        {
            return rejection;
        }

        register.SetClosedAt(periodStart, close.IsClosed ? GetClosingTime(context) : 0, context.OwnerUserId);
        return CommandResult.Ok();
    }

    private CommandResult ClosePeriods(Register register, ClosePeriodsCommand close, CommandContext context)
    {
        var rule = register.Row.PeriodRule;
        if (!rule.TryParsePeriodName(close.ThroughPeriodName, out var through))
        {
            return RejectPeriodName(register);
        }

        // Periods reopen one at a time, so a mistyped year would be hard to undo. Some time zones are a day ahead.
        var today = new DateOnly(1970, 1, 1).DayNumber + (context.WallClockMs / TimeSpan.MillisecondsPerDay);
        var isUsed = through <= register.LatestUsedPeriodStart;
        if (through.DayNumber > today + 1 && !isUsed)
        {
            return CommandResult.FromStatus(CommandStatus.PeriodNotBegun);
        }

        var closedAtMs = GetClosingTime(context);
        var open = register.FindOpenPeriods(through).ToList();
        open.ForEach(start => register.SetClosedAt(start, closedAtMs, context.OwnerUserId));

        // The unused periods need no rows.
        var previous = register.Row;
        var becomesPermanent = close.IsPermanent && !register.IsPermanentlyClosed(through);
        if (through >= previous.ClosedBefore && (becomesPermanent || !register.IsTrimmed(through)))
        {
            register.Update(register.Row with { ClosedBefore = through.AddDays(1), ClosedAtMs = closedAtMs });
        }

        if (becomesPermanent)
        {
            register.Update(register.Row with { PermanentlyClosedBefore = through.AddDays(1) });
        }

        return CommandResult.Ok(hasChanged: register.Row != previous || open.Count > 0);
    }

    private CommandResult Trim(Register register, TrimRegisterCommand trim, CommandContext context)
    {
        var rule = register.Row.PeriodRule;
        if (!rule.TryParsePeriodName(trim.ThroughPeriodName, out var through))
        {
            return RejectPeriodName(register);
        }

        var periodStarts = register.FindPeriodsWithEntries().TakeWhile(start => start <= through).ToList();
        foreach (var periodStart in periodStarts)
        {
            var closed = register.GetOrDraftPeriod(new PeriodKey(periodStart, Series: ""), owner: 0);
            if (closed.ClosedAtMs == 0)
            {
                var open = new RetainedPeriod(rule.GetPeriodName(periodStart), KeyRetentionEndsAtMs: 0);
                return CommandResult.FromStatus(CommandStatus.PeriodNotClosed, open);
            }

            // A retry with a later date would otherwise get a second number.
            if (closed.KeyRetentionEndsAtMs > context.ClusterTimeMs)
            {
                var retained = new RetainedPeriod(rule.GetPeriodName(periodStart), closed.KeyRetentionEndsAtMs);
                return CommandResult.FromStatus(CommandStatus.KeysStillRetained, retained);
            }
        }

        if (periodStarts is [.., var last])
        {
            register.TrimThrough(last, context.LogPosition);
        }

        // This includes the periods that have kept their counters, because they were trimmed at feature level 1.
        var count = services.HasFeatureLevel(FeatureLevel.Second) ? register.DropTrimmedCounters() : periodStarts.Count;
        return CommandResult.Ok(hasChanged: count > 0, new TrimmedRegister(count));
    }

    private static long GetClosingTime(CommandContext context) => Math.Max(context.WallClockMs, 1);

    private CommandResult RejectPeriodName(Register register) =>
        services.HasFeatureLevel(FeatureLevel.Second)
            ? CommandResult.FromStatus(CommandStatus.PeriodNotFound, new PeriodNaming(register.Row.PeriodRule))
            : CommandResult.FromStatus(CommandStatus.PeriodNotFound);
}
