using System.Collections.Generic;
using System.Linq;

namespace Ordo.StateMachine;

// This file raises the counters of a register past numbers that it has not issued. For example, a restored backup ends
// at R-2026-00040, but R-2026-00042 is in use. One range record then stands for 41 and 42, and the period continues at
// 43. A closed period is raised too, because it can be reopened. A rejected command changes nothing.
internal sealed partial class RegisterTable
{
    internal CommandResult Advance(Register register, string text, CommandContext context)
    {
        if (ParseUsedNumber(register, text, out var number) is { } invalid)
        {
            return invalid;
        }

        var key = register.GetPeriodKey(number.Date, number.Series);
        var previousId = register.GetLastIssuedId(key);
        var result = register.Periods.Find(key) is { HasIssuedNumbers: true }
            ? RecordUsedNumbers(register, [text], context)
            : MoveStart(register, key, number.Id, context);
        if (result.Status != CommandStatus.Ok)
        {
            return result;
        }

        var template = register.GetNumberTemplate(number.Date, number.Series);
        var nextId = register.GetLastIssuedId(key) + 1;
        return CommandResult.Ok(new AdvancedSequence(template.Format(previousId + 1), template.Format(nextId)));
    }

    internal CommandResult RecordUsedNumbers(Register register, IReadOnlyList<string> numbers, CommandContext context)
    {
        // The order decides which index each new series gets, so it must be the same on all members.
        var raises = new SortedDictionary<PeriodKey, ParsedNumber>();
        foreach (var text in numbers)
        {
            if (ParseUsedNumber(register, text, out var number) is { } invalid)
            {
                return invalid;
            }

            var key = register.GetPeriodKey(number.Date, number.Series);
            var lastId = register.GetLastIssuedId(key);
            if (number.Id - lastId > RegisterRules.MaxNumbersPerRange)
            {
                var template = register.GetNumberTemplate(number.Date, number.Series);
                var distant = new DistantNumber(text, template.Format(lastId + RegisterRules.MaxNumbersPerRange));
                return CommandResult.FromStatus(CommandStatus.NumberTooFarAhead, distant);
            }

            if (number.Id > (raises.TryGetValue(key, out var highest) ? highest.Id : lastId))
            {
                raises[key] = number;
            }
        }

        var usage = RegisterFootprint.ForEntry(keyLength: 0).Times(raises.Count);
        if (CheckSpace(register, raises.Keys, usage, context) is { } rejection)
        {
            return rejection;
        }

        foreach (var (key, number) in raises)
        {
            register.AddRange(key, number, context, _scratch);
        }

        return CommandResult.Ok(new ResumeOutcome(HasChanged: raises.Count > 0));
    }

    private CommandResult MoveStart(Register register, PeriodKey key, long afterId, CommandContext context)
    {
        if (afterId <= register.GetLastIssuedId(key))
        {
            return CommandResult.Ok();
        }

        if (CheckSpace(register, [key], usage: default, context) is { } rejection)
        {
            return rejection;
        }

        var period = register.GetOrDraftPeriod(key, context.OwnerUserId);
        register.SetPeriod(period with { StartId = afterId + 1, LastIssuedId = afterId });
        return CommandResult.Ok();
    }

    /// <summary>Returns a rejection unless the register could have issued a number with this text.</summary>
    private CommandResult? ParseUsedNumber(Register register, string text, out ParsedNumber number)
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
            _ => CheckLength(register, text) ?? register.Series.Check(number.Series),
        };
    }

    /// <summary>Returns a rejection unless the given counters can change, with some further usage.</summary>
    private CommandResult? CheckSpace(
        Register register,
        IEnumerable<PeriodKey> keys,
        QuotaUsage usage,
        CommandContext context
    )
    {
        string[] series = [.. keys.Select(static key => key.Series)];
        usage = keys.Aggregate(usage, static (sum, key) => sum.Plus(RegisterFootprint.ForCounterChange(key)));

        // A command that adds nothing succeeds even if the quota was lowered below the current usage.
        return usage == default ? null : register.Series.Check(series) ?? CheckQuota(usage, context);
    }
}
