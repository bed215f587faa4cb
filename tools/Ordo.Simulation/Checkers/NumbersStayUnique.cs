using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// No permanent sequence of the <see cref="CommandGenerator"/> repeats a number, in one cluster or in any cluster that
/// is restored from it. A period that is closed in a backup issues nothing until it is reopened.
/// </summary>
/// <remarks>This is also the operator's own record of the numbers in use, which outlives every cluster.</remarks>
internal sealed class NumbersStayUnique
{
    private readonly Dictionary<Counter, (long Last, ulong Position)> _issued = [];
    private readonly HashSet<Counter> _closed = [];
    private readonly HashSet<Counter> _countersInBackup = [];
    private readonly HashSet<string> _namesInBackup = [];

    /// <summary>Whether no number was issued between the latest backup and the loss of its cluster.</summary>
    public bool IsBackupComplete { get; private set; } = true;

    /// <summary>The largest distance that a plain sequence of the latest backup moved after that backup.</summary>
    public long LargestLoss { get; private set; }

    /// <summary>The last number that any cluster issued, or 0. The date is the default for a plain sequence.</summary>
    public long LastOf(string name, DateOnly date) => _issued.GetValueOrDefault(new Counter(name, date)).Last;

    /// <summary>Whether a last number was stated for every sequence in use that the backup does not know.</summary>
    public bool AreNewNamesStated(OrdoState state) =>
        _issued
            .Keys.Where(counter => !_namesInBackup.Contains(counter.Name))
            .GroupBy(counter => counter.Name)
            .All(counters => counters.Any(counter => IsStated(state, counter)));

    /// <summary>Whether the last number was stated for every period in use that the backup does not know.</summary>
    public bool AreNewPeriodsStated(OrdoState state, string name) =>
        _issued
            .Keys.Where(counter => counter.Name == name && !_countersInBackup.Contains(counter))
            .All(counter => IsStated(state, counter));

    /// <summary>A command took effect.</summary>
    public void OnApplied(Execution execution)
    {
        if (execution.Result is not { Status: CommandStatus.Ok, Repeated: false })
        {
            return;
        }

        switch (execution.Envelope.Command)
        {
            case NextCommand next when IsPermanent(next.Name):
                OnIssued(new Counter(next.Name, default), execution);
                break;
            case IssueCommand issue when IsPermanent(issue.Name):
                OnIssued(new Counter(issue.Name, issue.Date), execution);
                break;
            case ClosePeriodCommand { IsClosed: true } close when IsPermanent(close.Name):
                _closed.Add(Counter.Of(close.Name, close.Period));
                break;
            case ClosePeriodCommand reopen when IsPermanent(reopen.Name):
                _closed.Remove(Counter.Of(reopen.Name, reopen.Period));
                break;
        }
    }

    /// <summary>The cluster is lost, and the next one is restored from this backup.</summary>
    public void OnRestore(OrdoState backup)
    {
        _closed.Clear();
        _countersInBackup.Clear();
        _namesInBackup.Clear();
        LargestLoss = 0;
        foreach (var sequence in backup.Sequences.List("", int.MaxValue).Where(sequence => IsPermanent(sequence.Name)))
        {
            _namesInBackup.Add(sequence.Name);
            var (last, position) = _issued.GetValueOrDefault(new Counter(sequence.Name, default));
            if (position > backup.Position)
            {
                LargestLoss = Math.Max(LargestLoss, last - sequence.Last);
            }

            foreach (var period in backup.Registers.Describe(sequence.Name)?.Periods ?? [])
            {
                var counter = Counter.Of(sequence.Name, period.Name);
                _countersInBackup.Add(counter);
                if (period.ClosedMs > 0)
                {
                    _closed.Add(counter);
                }
            }
        }

        IsBackupComplete = _issued.Values.All(issued => issued.Position <= backup.Position);
    }

    private static bool IsPermanent(string name) =>
        name.StartsWith(CommandGenerator.PermanentPrefix, StringComparison.Ordinal);

    private bool IsStated(OrdoState state, Counter counter)
    {
        var last = _issued[counter].Last;
        return state.Registers.Describe(counter.Name) is { } register
            ? register.Periods.Any(period => Counter.Of(counter.Name, period.Name) == counter && period.Last >= last)
            : state.Sequences.TryGet(counter.Name, out var sequence) && sequence.Last >= last;
    }

    private void OnIssued(Counter counter, Execution execution)
    {
        var result = execution.Result;
        var number = $"{result.Form?.TextOf(result.First) ?? $"{result.First}"} of {counter.Name}";
        if (_issued.TryGetValue(counter, out var earlier) && result.First <= earlier.Last)
        {
            throw new Violation(
                nameof(NumbersStayUnique),
                $"{number} was issued at position {execution.Position}, although {earlier.Last} had been issued at position {earlier.Position}"
            );
        }

        if (_closed.Contains(counter))
        {
            throw new Violation(nameof(NumbersStayUnique), $"{number} was issued in a closed period");
        }

        _issued[counter] = (result.Last, execution.Position);
    }

    /// <summary>A plain sequence, or one daily period of a register.</summary>
    private readonly record struct Counter(string Name, DateOnly Date)
    {
        public static Counter Of(string name, string period)
        {
            PeriodRule.TryReadDate(period, out var date);
            return new Counter(name, date);
        }
    }
}
