using System;
using System.Collections.Generic;
using System.Linq;

namespace Ordo.StateMachine;

// This file raises the counters of a register past numbers that it has not issued. For example, a restored backup ends
// at R-2026-00040, but R-2026-00042 is in use. One range record then stands for 41 and 42, and the period continues at
// 43. A closed period is raised too, because it can be reopened. A rejected command changes nothing.
internal sealed partial class RegisterTable
{
    internal CommandResult PreviewAdvance(Register register, string text)
    {
        if (ParseEndOfRange(register, text, isAdvance: true, out var number) is { } invalid)
        {
            return invalid;
        }

        var previousId = register.GetLastIssuedId(register.GetPeriodKey(number.Date, number.Series));
        var lastId = Math.Max(previousId, number.Id);
        var template = register.GetNumberTemplate(number.Date, number.Series);
        return CommandResult.Ok(
            new AdvancedSequence(template.Format(previousId + 1), template.Format(lastId + 1), lastId - previousId)
        );
    }

    internal CommandResult AddRanges(
        Register register,
        IReadOnlyList<string> numbers,
        RegisterEntryKind kind,
        string reason,
        bool isAdvance,
        CommandContext context
    )
    {
        // The order decides which index each new series gets, so it must be the same on all members.
        var raises = new SortedDictionary<PeriodKey, ParsedNumber>();
        foreach (var text in numbers)
        {
            if (ParseEndOfRange(register, text, isAdvance, out var number) is { } invalid)
            {
                return invalid;
            }

            var key = register.GetPeriodKey(number.Date, number.Series);
            var lastId = register.GetLastIssuedId(key);
            if (number.Id > (raises.TryGetValue(key, out var highest) ? highest.Id : lastId))
            {
                raises[key] = number;
            }
        }

        // A range is stored twice. See Register.AddEntry.
        var usage = RegisterFootprint.ForRecord(context, reason).Times(2 * raises.Count);
        usage = raises.Keys.Aggregate(usage, static (sum, key) => sum.Plus(RegisterFootprint.ForCounterChange(key)));
        string[] series = [.. raises.Keys.Select(static key => key.Series)];
        if ((register.Series.Check(series) ?? CheckQuota(usage, context)) is { } rejection)
        {
            return rejection;
        }

        foreach (var (key, number) in raises)
        {
            register.AddRange(key, number, kind, reason, context, _scratch);
        }

        return CommandResult.Ok(new ResumeOutcome(HasChanged: raises.Count > 0));
    }

    /// <summary>Returns a rejection unless a range may end at the number with this text.</summary>
    private CommandResult? ParseEndOfRange(Register register, string text, bool isAdvance, out ParsedNumber number)
    {
        services.Work.CountRecords(register.FormatRows.Count);
        var parsed = register.ParseNumber(text);
        number = parsed.GetValueOrDefault();
        return parsed switch
        {
            null => CommandResult.FromStatus(
                CommandStatus.InvalidNumber,
                new UnrecognizedNumber(text, register.FormatRows[^1].FormatPattern)
            ),
            { Id: long.MaxValue } => CommandResult.FromStatus(CommandStatus.SequenceExhausted),
            _ => CheckLength(register, text)
                ?? register.Series.Check(number.Series)
                ?? CheckDistance(register, text, isAdvance, number),
        };
    }

    private static CommandResult? CheckDistance(Register register, string text, bool isAdvance, ParsedNumber number)
    {
        // An unused period may continue the counter of another system, however high that is.
        var period = register.GetOrDraftPeriod(register.GetPeriodKey(number.Date, number.Series), owner: 0);
        var isUnlimited = isAdvance && period.LastIssuedId < period.StartId + period.SkippedCount;
        if (isUnlimited || number.Id - period.LastIssuedId <= RegisterRules.MaxNumbersPerRange)
        {
            return null;
        }

        var template = register.GetNumberTemplate(number.Date, number.Series);
        var farthest = template.Format(period.LastIssuedId + RegisterRules.MaxNumbersPerRange);
        return CommandResult.FromStatus(CommandStatus.NumberTooFarAhead, new DistantNumber(text, farthest));
    }
}
