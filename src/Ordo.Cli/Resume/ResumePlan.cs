using Ordo.Client;
using Ordo.CommandLine;
using Ordo.Server;
using Ordo.StateMachine;

namespace Ordo.Cli.Resume;

/// <summary>A sequence that the file resumes or raises. It has no counters if its only row is <c>none</c>.</summary>
internal sealed record NamedSequence(SequenceInfo Sequence, IReadOnlyList<CounterComparison> Counters);

/// <summary>The statement of <c>--all</c> that the file is complete, with the value of <c>--skip</c>.</summary>
internal sealed record ResumeAll(long? Skip);

/// <summary>What <c>ordo seq resume</c> will do. It depends only on the arguments of <see cref="Create"/>.</summary>
/// <remarks>
/// The plan only interprets the file. The cluster checks permissions and limits when it gets the requests.
/// </remarks>
internal sealed class ResumePlan
{
    /// <summary>Bounds the memory for a file with swapped columns, in which every row seems to be a sequence.</summary>
    private const int MaxFailedSequences = 100_000;

    private readonly Dictionary<string, SequenceInfo> _sequences;
    private readonly Dictionary<string, SequenceUsage> _usages = [];
    private readonly Dictionary<string, string> _errors = [];
    private readonly List<NamedSequence> _named = [];
    private readonly List<string> _warnings = [];

    private ResumePlan(IEnumerable<SequenceInfo> sequences, ResumeAll? all) =>
        (_sequences, All) = (sequences.ToDictionary(sequence => sequence.Name), all);

    public ResumeAll? All { get; }

    public UsedNumberRow? Header { get; private set; }

    public long RowCount { get; private set; }

    public IReadOnlyList<NamedSequence> Named => _named;

    /// <summary>The suspended sequences that the file does not name.</summary>
    public IReadOnlyList<SequenceInfo> Omitted { get; private set; } = [];

    /// <summary>The first problem of each sequence that will not be changed, by the name of the sequence.</summary>
    public IReadOnlyDictionary<string, string> Errors => _errors;

    public IReadOnlyList<string> Warnings => _warnings;

    /// <summary>Whether the omitted sequences and new names resume too.</summary>
    public bool ResumesAll => All is not null && _errors.Count == 0;

    /// <param name="sequences">All sequences, with the details of their registers.</param>
    /// <param name="rows">The rows of the file, or null if the operator states that no number is in use.</param>
    /// <exception cref="CommandException">No sequence can safely resume.</exception>
    public static ResumePlan Create(
        IReadOnlyList<SequenceInfo> sequences,
        IEnumerable<UsedNumberRow>? rows,
        ResumeAll? all
    )
    {
        var plan = new ResumePlan(sequences, all);
        if (rows is not null)
        {
            plan.AddRows(rows);
        }
        else if (sequences.FirstOrDefault(plan.NeedsFile) is { } used)
        {
            throw new CommandException(
                $"'{used.Name}' has issued numbers, so --used none is wrong. Nothing was changed. "
                    + "Pass the numbers in use with --used FILE."
            );
        }

        foreach (var (name, usage) in plan._usages.Where(entry => !plan._errors.ContainsKey(entry.Key)))
        {
            plan.AddNamed(plan._sequences[name], usage);
        }

        plan.Omitted = [.. sequences.Where(sequence => sequence.Suspended && !plan._usages.ContainsKey(sequence.Name))];
        if (all is not null)
        {
            plan.CheckOmitted(all.Skip);
        }

        return plan;
    }

    private void AddRows(IEnumerable<UsedNumberRow> rows)
    {
        foreach (var row in rows)
        {
            if (RowCount == 0 && Header is null && !CanBeData(row))
            {
                Header = row;
                continue;
            }

            RowCount++;
            var error = AddRow(row);
            if (error is not null)
            {
                AddRowError(row, error);
            }
            else if (!row.HasLineBreak)
            {
                _warnings.Add($"Line {row.Line} does not end with a line break. Check that the file was not cut off.");
            }
        }

        if (RowCount == 0)
        {
            throw new CommandException("The file has no rows, so nothing was changed. Check the query that wrote it.");
        }
    }

    /// <summary>The margin that an interrupted run has skipped does not count, so the run can be repeated.</summary>
    private bool NeedsFile(SequenceInfo sequence)
    {
        var hasOnlySkipped =
            sequence is { Suspended: false, Format: null }
            && (sequence.LastId - sequence.Start) / sequence.Step == All?.Skip - 1;
        return SequenceUsage.HasIssuedNumbers(sequence) && !hasOnlySkipped;
    }

    /// <summary>Returns whether an invalid number begins like a valid one.</summary>
    private static bool MayBeCutOff(string number, SequenceInfo sequence) =>
        sequence.Register?.Formats.Any(format =>
            format.Format.Zip(number).TakeWhile(pair => pair.First != '{').All(pair => pair.First == pair.Second)
        )
        ?? number.Length == 0;

    private bool CanBeData(UsedNumberRow row) =>
        _sequences.ContainsKey(row.Sequence)
        || row.IsNone
        || row.Number is "" or "NULL" or @"\N"
        || row.Number.Any(char.IsAsciiDigit);

    /// <summary>Returns the problem of the row's number and its remedy, or null.</summary>
    private string? AddRow(UsedNumberRow row)
    {
        if (!_sequences.TryGetValue(row.Sequence, out var sequence))
        {
            return "belongs to a sequence that does not exist, or that you may not read. Correct the name, or run "
                + $"'ordo seq create {row.Sequence}' with the original settings.";
        }

        if (!_usages.TryGetValue(row.Sequence, out var usage))
        {
            usage = _usages[row.Sequence] = new SequenceUsage(sequence);
        }

        return row switch
        {
            { IsNone: true } => null,
            { Number: "" } =>
                $"is empty. Delete the row, or write '{row.Sequence},none' if the sequence has no numbers.",
            _ => usage.Add(row.Number),
        };
    }

    private void AddRowError(UsedNumberRow row, string problem)
    {
        if (SequenceRules.ValidateName(row.Sequence) is not null)
        {
            throw UsedNumbersFile.Reject(
                row.Line,
                $"has the invalid sequence name {ClientInputText.QuoteAndTruncate(row.Sequence)}"
            );
        }

        if (
            !row.HasLineBreak
            && _sequences.TryGetValue(row.Sequence, out var sequence)
            && MayBeCutOff(row.Number, sequence)
        )
        {
            throw new CommandException(
                $"Line {row.Line} has an invalid number and no line break, so the file seems cut off. Nothing "
                    + "was changed. Export the numbers again, with a final line break."
            );
        }

        _errors.TryAdd(
            row.Sequence,
            $"The number {ClientInputText.QuoteAndTruncate(row.Number)} in line {row.Line} {problem}"
        );
        if (_errors.Count > MaxFailedSequences)
        {
            throw UsedNumbersFile.Reject(
                row.Line,
                $"fails after {MaxFailedSequences:N0} other sequences, so the columns may be swapped"
            );
        }
    }

    private void AddNamed(SequenceInfo sequence, SequenceUsage usage)
    {
        var counters = usage.Compare();
        if (!sequence.Suspended && counters.TrueForAll(counter => counter.Ahead <= 0))
        {
            return;
        }

        _named.Add(new NamedSequence(sequence, counters));
        foreach (var behind in counters.Where(counter => counter is { Ahead: < 0, Last: not null }))
        {
            _warnings.Add(
                $"{sequence.Name}: The file is behind. It ends at {behind.Highest}, but {behind.Last} was issued."
            );
        }

        foreach (var number in usage.FindUncoveredNumbers())
        {
            _warnings.Add($"{sequence.Name}: The file lacks the period or series of {number}.");
        }
    }

    private void CheckOmitted(long? skip)
    {
        foreach (var sequence in Omitted)
        {
            if (FindOmissionError(sequence, skip) is { } error)
            {
                _errors[sequence.Name] = error;
            }
            else if (sequence.LastNumber is { } last)
            {
                _warnings.Add($"{sequence.Name}: The file omits the sequence, although it has issued {last}.");
            }
        }
    }

    /// <summary>
    /// The cluster rejects these omissions too, but one at a time. Finding them first keeps <c>--all</c> from resuming
    /// the other omitted sequences.
    /// </summary>
    private static string? FindOmissionError(SequenceInfo sequence, long? skip) =>
        (sequence, skip) switch
        {
            ({ MustBeNamed: true }, _) =>
                "The file must name this sequence, because its name was already suspended in the backup. "
                    + $"Add its numbers, or the row '{sequence.Name},none' if it has none.",
            ({ Format: not null }, _) => null,
            (_, null) =>
                "The sequence has no format and no row. Add its highest ID to the file, or pass --skip N with at "
                    + "least the number of IDs that it issued after the backup.",
            _ => null,
        };
}
