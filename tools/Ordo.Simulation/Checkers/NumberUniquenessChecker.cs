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
    private readonly Dictionary<SequencePeriodKey, (long Last, ulong Position)> _lastIssuedBySequencePeriod = [];
    private readonly HashSet<SequencePeriodKey> _closedPeriods = [];
    private readonly HashSet<SequencePeriodKey> _periodsInBackup = [];
    private readonly HashSet<string> _sequenceNamesInBackup = [];

    /// <summary>
    /// Whether the latest backup contains every number that the cluster issued before the cluster was lost.
    /// </summary>
    public bool BackupCoversAllIssuedNumbers { get; private set; } = true;

    /// <summary>
    /// The largest amount by which any sequence in the latest backup advanced after the backup was taken. Registers are
    /// not included.
    /// </summary>
    public long MaxIdsIssuedAfterBackup { get; private set; }

    /// <summary>
    /// Returns the last number that the original cluster or a restored cluster issued, or 0. The date selects a
    /// register's period. For a sequence without periods, pass the default date.
    /// </summary>
    public long GetLastIssuedNumber(string name, DateOnly date, string series = "") =>
        _lastIssuedBySequencePeriod.GetValueOrDefault(new SequencePeriodKey(name, date, series)).Last;

    /// <summary>
    /// Returns whether the restored cluster knows a last issued number for every sequence that the backup lacks.
    /// Sequences that never issued a number are ignored.
    /// </summary>
    public bool CoversSequencesCreatedAfterBackup(IStateView state) =>
        _lastIssuedBySequencePeriod
            .Keys.Where(counter => !_sequenceNamesInBackup.Contains(counter.Name))
            .GroupBy(counter => counter.Name)
            .All(counters => counters.Any(counter => StateCoversLastIssuedNumber(state, counter)));

    /// <summary>
    /// Returns whether the restored register knows the last issued number of every period that the backup lacks.
    /// Periods without issued numbers are ignored.
    /// </summary>
    public bool CoversPeriodsCreatedAfterBackup(IStateView state, string name) =>
        _lastIssuedBySequencePeriod
            .Keys.Where(counter => counter.Name == name && !_periodsInBackup.Contains(counter))
            .All(counter => StateCoversLastIssuedNumber(state, counter));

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
            case ClosePeriodCommand reopen when IsPermanentSequence(reopen.RegisterName):
                _closedPeriods.Remove(SequencePeriodKey.ForPeriod(reopen.RegisterName, reopen.PeriodName));
                break;
        }
    }

    /// <summary>Records that the cluster was lost and the next one is restored from this backup.</summary>
    public void OnRestore(IStateView backup)
    {
        _closedPeriods.Clear();
        _periodsInBackup.Clear();
        _sequenceNamesInBackup.Clear();
        MaxIdsIssuedAfterBackup = 0;
        foreach (
            var sequence in backup
                .Sequences.List("", int.MaxValue)
                .Where(sequence => IsPermanentSequence(sequence.Name))
        )
        {
            _sequenceNamesInBackup.Add(sequence.Name);
            var (last, position) = _lastIssuedBySequencePeriod.GetValueOrDefault(
                new SequencePeriodKey(sequence.Name, default)
            );
            if (position > backup.Position)
            {
                MaxIdsIssuedAfterBackup = Math.Max(MaxIdsIssuedAfterBackup, last - sequence.LastId);
            }

            foreach (var period in backup.Registers.DescribeRegister(sequence.Name)?.Periods ?? [])
            {
                var counter = SequencePeriodKey.ForPeriod(sequence.Name, period.Name, period.Series);
                _periodsInBackup.Add(counter);
                if (period.ClosedAtMs > 0)
                {
                    _closedPeriods.Add(counter with { Series = "" });
                }
            }
        }

        BackupCoversAllIssuedNumbers = _lastIssuedBySequencePeriod.Values.All(issued =>
            issued.Position <= backup.Position
        );
    }

    private static bool IsPermanentSequence(string name) =>
        name.StartsWith(CommandGenerator.PermanentNamePrefix, StringComparison.Ordinal);

    private bool StateCoversLastIssuedNumber(IStateView state, SequencePeriodKey counter)
    {
        var last = _lastIssuedBySequencePeriod[counter].Last;
        return state.Registers.DescribeRegister(counter.Name) is { } register
            ? register.Periods.Any(period =>
                SequencePeriodKey.ForPeriod(counter.Name, period.Name, period.Series) == counter
                && period.LastIssuedId >= last
            )
            : state.Sequences.TryGet(counter.Name, out var sequence) && sequence.LastId >= last;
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
