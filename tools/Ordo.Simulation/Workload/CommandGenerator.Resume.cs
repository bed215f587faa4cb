using Ordo.StateMachine;

namespace Ordo.Simulation;

// This file simulates an operator who resumes sequences after a restore. The operator sends one command at a time, so
// requests, faults and backups interrupt a resume. No statement understates the numbers of a permanent sequence, except
// that an omission considers only the time since the latest backup. A repeated number is therefore a bug in Ordo.
internal sealed partial class CommandGenerator
{
    private const int UsedNumbersPerBatch = 2;

    private Command GenerateResumeStep(IStateView state)
    {
        var missing = _uniquenessChecker
            .UsedSequenceNames.Where(name => !state.Sequences.TryGet(name, out _))
            .ToArray();
        var suspended = state.Sequences.EnumerateAfter("").Where(sequence => sequence.IsSuspended).ToArray();
        if (missing.Length > 0 && _random.NextBool(0.3))
        {
            return GenerateCreatePermanentSequence(PickOneOf(missing));
        }

        if (missing.Length == 0 && _random.NextBool(0.2))
        {
            return new ResumeNewNamesCommand();
        }

        var name = suspended.Length > 0 && _random.NextBool(0.9) ? PickOneOf(suspended).Name : PickSequenceName();
        if (_random.NextBool(0.4) && _uniquenessChecker.FindMarginSinceBackup(name) is { } margin)
        {
            return new ResumeSequenceCommand(name, new ResumeEvidence.Omitted(_random.NextBool(0.9) ? margin : null));
        }

        string[] lacking =
        [
            .. _uniquenessChecker
                .ListNumbersThatStateLacks(state, name)
                .Select(number => FormatNumber(state, name, number)),
        ];
        if (lacking.Length > UsedNumbersPerBatch)
        {
            return new ResumeSequenceCommand(
                name,
                new ResumeEvidence.UsedNumbers(lacking[..UsedNumbersPerBatch], HasMore: true)
            );
        }

        var numbers = lacking.Length > 0 ? lacking : ListLastKnownNumber(state, name);
        return new ResumeSequenceCommand(
            name,
            numbers.Length > 0 ? new ResumeEvidence.UsedNumbers(numbers) : new ResumeEvidence.NoNumbers()
        );
    }

    /// <summary>Generates a command with a number that may be above or below its counter.</summary>
    private Command GenerateRaise(IStateView state)
    {
        var (name, date) = _random.NextBool(0.7) ? PickRegisterAndDate() : (PickPlainSequenceName(), FirstDocumentDate);
        var number = FormatNumber(state, name, new ParsedNumber(date, PickSeries(name), _random.Next(12)));
        return _random.NextBool(0.6)
            ? new AdvanceSequenceCommand(name, number, "generated")
            : new ResumeSequenceCommand(name, new ResumeEvidence.UsedNumbers([number], HasMore: true));
    }

    private Command GenerateCreatePermanentSequence(string name)
    {
        if (name.StartsWith(PermanentNamePrefix + PlainSequenceKind, StringComparison.Ordinal))
        {
            return new CreateSequenceCommand(name);
        }

        var format = PickSeries(name).Length > 0 ? PickSeriesFormat() : PickNumberFormat();
        return new CreateRegisterCommand(name, format, DailyPeriodRule);
    }

    private static string[] ListLastKnownNumber(IStateView state, string name)
    {
        if (state.Registers.Summarize(name) is { } register)
        {
            return register.LastNumber is { } number ? [number] : [];
        }

        return state.Sequences.TryGet(name, out var sequence) && sequence.LastId >= sequence.StartId
            ? [$"{sequence.LastId}"]
            : [];
    }

    private static string FormatNumber(IStateView state, string name, ParsedNumber number) =>
        state.Registers.DescribeRegister(name) is { } register
            ? new FormatSchedule(register.PeriodRule, register.Formats)
                .GetFormat(register.PeriodRule.GetPeriodStartDate(number.Date))
                .CreateTemplateForDate(number.Date, number.Series)
                .Format(number.Id)
            : $"{number.Id}";
}
