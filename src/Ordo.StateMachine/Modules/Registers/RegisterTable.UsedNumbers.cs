using System;
using System.Collections.Generic;
using System.Linq;

namespace Ordo.StateMachine;

// This file raises the counters of a register past numbers that it has not issued. For example, a restored backup ends
// at R-2026-00040, but R-2026-00042 is in use. One range record then stands for 41 and 42, and the period continues at
// 43. A closed period is raised too, because it can be reopened. A rejected command changes nothing.
//
// A period whose counters were dropped can never issue a number. A resume accepts its numbers and has nothing to raise.
// An advance is rejected, because it could not name a next number.
internal sealed partial class RegisterTable
{
    public ResumePreview PreviewResume(
        ResumeSequenceCommand command,
        Command? creation,
        IEnumerable<string> earlierSeries
    )
    {
        var sequence = _sequences.Find(command.Name);
        CommandResult? rejection = null;
        if (sequence is null && creation is CreateSequenceCommand plain)
        {
            rejection = _sequences.CheckTombstone(command.Name, plain.StartId);
            sequence = _sequences.Draft(new RecordTracker(), command.Name, plain.StartId, plain.Step);
        }
        else if (sequence is null && creation is CreateRegisterCommand formatted)
        {
            var scratch = new RecordTracker();
            rejection = CheckTombstone(formatted);
            sequence = _sequences.Draft(scratch, command.Name, formatted.StartId, step: 1);
            DefineRegister(sequence, formatted, scratch, position: 0, owner: 0);
        }

        return sequence is null || rejection is not null
            ? _sequences.PreviewResumeOfMissing(command)
            : _sequences.PreviewResume(sequence, command.Evidence, earlierSeries);
    }

    /// <summary>
    /// Returns the closed periods whose counters an advance or a resume with these numbers would raise.
    /// </summary>
    public IReadOnlyList<string> FindClosedPeriodsToRaise(string name, IReadOnlyList<string> numbers)
    {
        if (_sequences.Find(name)?.NumberRegister is not { } register)
        {
            return [];
        }

        var periodStarts = FindHighestNumbers(register, numbers, earlierSeries: [], isAdvance: true, rejections: [])
            .Where(highest => highest.Value.Number.Id > register.GetLastIssuedId(highest.Key))
            .Select(highest => highest.Key.StartDate)
            .Where(start => register.GetClosedAtMs(start) > 0 || register.IsTrimmed(start));
        return [.. periodStarts.Distinct().Select(register.Row.PeriodRule.GetPeriodName)];
    }

    internal void PreviewUsedNumbers(
        Register register,
        IReadOnlyList<string> numbers,
        IEnumerable<string> earlierSeries,
        ResumePreview preview
    )
    {
        var highest = FindHighestNumbers(register, numbers, earlierSeries, isAdvance: false, preview.RejectedNumbers);
        foreach (var (key, (number, text)) in highest)
        {
            var row = register.GetOrDraftPeriod(key, owner: 0);
            var period = register.Row.PeriodRule.GetPeriodName(key.StartDate);
            var (last, ahead) = register.IsDropped(key.StartDate)
                ? (text, 0)
                : (register.FormatLastNumber(row), number.Id - row.LastIssuedId);
            preview.Counters.Add(new(period, key.Series, text, number.Id, last, ahead));
        }
    }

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
        List<NumberRejection> rejections = [];
        var raises = FindHighestNumbers(register, numbers, earlierSeries: [], isAdvance, rejections)
            .Where(highest => highest.Value.Number.Id > register.GetLastIssuedId(highest.Key))
            .ToList();
        if (rejections is [var first, ..])
        {
            return first.Result;
        }

        // A range is stored twice. See Register.AddEntries.
        var usage = RegisterFootprint.ForVoidOrRange(context, reason).Times(2 * raises.Count);
        usage = raises.Aggregate(usage, static (sum, raise) => sum.Plus(RegisterFootprint.ForCounterChange(raise.Key)));
        if (CheckQuota(usage, context) is { } rejection)
        {
            return rejection;
        }

        foreach (var (key, (number, _)) in raises)
        {
            register.AddRange(key, number, kind, reason, context, _scratch);
        }

        return raises.Count > 0 ? ResumeOutcome.Changed : ResumeOutcome.Unchanged;
    }

    /// <summary>Returns the highest valid number of each counter, and lists the invalid numbers.</summary>
    private SortedDictionary<PeriodKey, (ParsedNumber Number, string Text)> FindHighestNumbers(
        Register register,
        IReadOnlyList<string> numbers,
        IEnumerable<string> earlierSeries,
        bool isAdvance,
        List<NumberRejection> rejections
    )
    {
        var newSeries = earlierSeries
            .Where(series => !register.Series.Contains(series))
            .ToHashSet(StringComparer.OrdinalIgnoreCase);

        // The order decides which index each new series gets, so it must be the same on all members.
        var highest = new SortedDictionary<PeriodKey, (ParsedNumber Number, string Text)>();
        foreach (var (index, text) in numbers.Index())
        {
            var rejection = ParseEndOfRange(register, text, isAdvance, out var number)
                ?? (IsDropped(register, number) ? null : register.Series.Check(number.Series, MaxSeries, newSeries));
            if (rejection is not null)
            {
                rejections.Add(new NumberRejection(index, rejection.Value));
                continue;
            }

            var key = register.GetPeriodKey(number.Date, number.Series);
            if (!highest.TryGetValue(key, out var other) || number.Id > other.Number.Id)
            {
                highest[key] = (number, text);
            }
        }

        return highest;
    }

    /// <summary>Returns a rejection unless a range may end at the number with this text.</summary>
    private CommandResult? ParseEndOfRange(Register register, string text, bool isAdvance, out ParsedNumber number)
    {
        services.Work.CountRecords(register.FormatRows.Count);
        var parsed = text.Length > SequenceRules.MaxNumberLength ? null : register.ParseNumber(text);
        number = parsed.GetValueOrDefault();
        return parsed switch
        {
            null => CommandResult.FromStatus(
                CommandStatus.InvalidNumber,
                new UnrecognizedNumber(text, register.FormatRows[^1].FormatPattern)
            ),
            { Id: long.MaxValue } => CommandResult.FromStatus(CommandStatus.SequenceExhausted),
            _ when IsDropped(register, number) => isAdvance
                ? CommandResult.FromStatus(CommandStatus.PeriodTrimmed)
                : null,
            _ => CheckLength(register, text)
                ?? register.Series.Check(number.Series, MaxSeries)
                ?? CheckDistance(register, text, isAdvance, number),
        };
    }

    private static bool IsDropped(Register register, ParsedNumber number) =>
        register.IsDropped(register.Row.PeriodRule.GetPeriodStartDate(number.Date));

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
