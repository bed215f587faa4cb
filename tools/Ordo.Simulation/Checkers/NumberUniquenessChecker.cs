using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// Checks that a sequence never repeats a number, even after the cluster is restored from a backup. The check covers
/// the sequences that <see cref="CommandGenerator"/> never removes. Also checks that a register issues no numbers for a
/// period, such as a day, while that period is closed.
/// </summary>
/// <remarks>
/// The checker outlives each cluster. After a restore, the simulated operator looks up the last issued numbers here.
/// </remarks>
internal sealed class NumberUniquenessChecker
{
    /// <summary>How many of the days that a <see cref="ClosePeriodsCommand"/> closes are checked.</summary>
    private const int CheckedClosedDays = 366;

    private readonly Dictionary<SequencePeriodKey, (long Last, ulong Position)> _lastIssuedBySequencePeriod = [];
    private readonly HashSet<SequencePeriodKey> _closedPeriods = [];
    private readonly Dictionary<string, long?> _marginsSinceBackup = [];

    /// <summary>The permanent sequences that have issued a number in any cluster.</summary>
    public IEnumerable<string> UsedSequenceNames =>
        _lastIssuedBySequencePeriod.Keys.Select(counter => counter.Name).Distinct().Order(StringComparer.Ordinal);

    /// <summary>
    /// Returns how many IDs to skip for those that the lost cluster issued after the latest backup. Returns null if it
    /// issued numbers that no margin covers, because they are formatted or the backup lacks their sequence.
    /// </summary>
    public long? FindMarginSinceBackup(string name) => _marginsSinceBackup.GetValueOrDefault(name, 0);

    /// <summary>Lists the last issued number of each counter of a sequence that is lower in the given state.</summary>
    public IEnumerable<ParsedNumber> ListNumbersThatStateLacks(IStateView state, string name) =>
        _lastIssuedBySequencePeriod
            .Where(entry => entry.Key.Name == name && !StateCoversLastIssuedNumber(state, entry.Key))
            .OrderBy(entry => entry.Value.Position)
            .Select(entry => new ParsedNumber(entry.Key.Date, entry.Key.Series, entry.Value.Last));

    public void OnCommandApplied(CommandExecution execution)
    {
        if (execution.Result is not { Status: CommandStatus.Ok, IsReplayed: false })
        {
            return;
        }

        switch (execution.Envelope.Command)
        {
            case NextIdsCommand next when IsPermanentSequence(next.Name):
                OnNumbersIssued(new SequencePeriodKey(next.Name, default), execution);
                break;
            case IssueNumbersCommand issue when IsPermanentSequence(issue.RegisterName):
                OnNumbersIssued(new SequencePeriodKey(issue.RegisterName, issue.DocumentDate, issue.Series), execution);
                break;
            case ClosePeriodCommand { IsClosed: true } close when IsPermanentSequence(close.RegisterName):
                _closedPeriods.Add(SequencePeriodKey.ForPeriod(close.RegisterName, close.PeriodName));
                break;
            case ClosePeriodsCommand close
                when IsPermanentSequence(close.RegisterName)
                    && PeriodRule.TryParseDate(close.ThroughPeriodName, out var through):
                var days = Enumerable.Range(0, CheckedClosedDays).Select(age => through.AddDays(-age));
                _closedPeriods.UnionWith(days.Select(day => new SequencePeriodKey(close.RegisterName, day)));
                break;
            case ClosePeriodCommand reopen when IsPermanentSequence(reopen.RegisterName):
                _closedPeriods.Remove(SequencePeriodKey.ForPeriod(reopen.RegisterName, reopen.PeriodName));
                break;
        }
    }

    /// <summary>Records that the cluster was lost and the next one is restored from this backup.</summary>
    public void OnRestore(IStateView backup)
    {
        _closedPeriods.Clear();
        foreach (
            var sequence in backup.Sequences.EnumerateAfter("").Where(sequence => IsPermanentSequence(sequence.Name))
        )
        {
            var periods = backup.Registers.DescribeRegister(sequence.Name)?.Periods ?? [];
            foreach (var period in periods.Where(period => period.ClosedAtMs > 0))
            {
                _closedPeriods.Add(SequencePeriodKey.ForPeriod(sequence.Name, period.Name));
            }
        }

        _marginsSinceBackup.Clear();
        foreach (var (counter, (last, position)) in _lastIssuedBySequencePeriod)
        {
            if (position > backup.Position)
            {
                var isPlainInBackup =
                    backup.Sequences.TryGet(counter.Name, out var sequence) && counter.Date == default;
                _marginsSinceBackup[counter.Name] = isPlainInBackup ? last - sequence.LastId : null;
            }
        }
    }

    private static bool IsPermanentSequence(string name) =>
        name.StartsWith(CommandGenerator.PermanentNamePrefix, StringComparison.Ordinal);

    private bool StateCoversLastIssuedNumber(IStateView state, SequencePeriodKey counter)
    {
        var last = _lastIssuedBySequencePeriod[counter].Last;
        if (state.Registers.DescribeRegister(counter.Name) is not { } register)
        {
            return state.Sequences.TryGet(counter.Name, out var sequence) && sequence.LastId >= last;
        }

        // This checker keeps the counters of trimmed periods, so it still notices if one of them issues again.
        var isTrimmed = PeriodRule.TryParseDate(register.TrimmedThrough, out var through) && counter.Date <= through;
        return isTrimmed
            || register.Periods.Any(period =>
                SequencePeriodKey.ForPeriod(counter.Name, period.Name, period.Series) == counter
                && period.LastIssuedId >= last
            );
    }

    private void OnNumbersIssued(SequencePeriodKey counter, CommandExecution execution)
    {
        var result = execution.Result;
        var number = $"{result.Ids.Template?.Format(result.Ids.FirstId) ?? $"{result.Ids.FirstId}"} of {counter.Name}";
        if (_lastIssuedBySequencePeriod.TryGetValue(counter, out var earlier) && result.Ids.FirstId <= earlier.Last)
        {
            throw new InvariantViolationException(
                nameof(NumberUniquenessChecker),
                $"{number} was issued at position {execution.Position}, although {earlier.Last} had been issued at position {earlier.Position}"
            );
        }

        if (_closedPeriods.Contains(counter with { Series = "" }))
        {
            throw new InvariantViolationException(
                nameof(NumberUniquenessChecker),
                $"{number} was issued in a closed period"
            );
        }

        _lastIssuedBySequencePeriod[counter] = (result.Ids.LastId, execution.Position);
    }

    /// <summary>
    /// Identifies one counter. A plain sequence has a single counter, and a register has one for each day and series.
    /// </summary>
    private readonly record struct SequencePeriodKey(string Name, DateOnly Date, string Series = "")
    {
        public static SequencePeriodKey ForPeriod(string name, string period, string series = "")
        {
            _ = PeriodRule.TryParseDate(period, out var date);
            return new SequencePeriodKey(name, date, series);
        }
    }
}
