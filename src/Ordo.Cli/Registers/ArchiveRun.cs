using Ordo.Cli.Clients;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.StateMachine;

namespace Ordo.Cli.Registers;

/// <summary>One run of <c>ordo seq archive</c>. It closes and archives periods, and reports each step.</summary>
/// <param name="closeBefore">Periods that end before this date are closed first. Null closes no period.</param>
/// <param name="output">Receives one line for each step.</param>
internal sealed class ArchiveRun(ArchiveDirectory directory, DateOnly? closeBefore, bool isDryRun, TextWriter output)
{
    private readonly ArchiveReport _report = new(isDryRun, [], [], [], []);

    /// <summary>The first sequence in which the run has left the numbers of an open period, or null.</summary>
    public string? SequenceWithOpenPeriod { get; private set; }

    /// <summary>Archives the sequences in turn. A failure ends the work on its own sequence only.</summary>
    public async Task<ArchiveReport> RunAsync(IReadOnlyList<ISequence> sequences, CancellationToken stop)
    {
        using var directoryLock = isDryRun ? null : await directory.LockAsync(stop);
        using var progress = new ProgressLine();
        foreach (var (index, sequence) in sequences.Index())
        {
            try
            {
                await ArchiveSequenceAsync(sequence, progress, $"Sequence {index + 1} of {sequences.Count}", stop);
            }
            catch (Exception failure)
                when (failure
                        is OrdoException
                            or CommandException
                            or UnauthorizedAccessException
                            or (IOException and not OutputClosedException)
                )
            {
                var message = ClientErrors.GetMessage(failure);
                _report.Errors.Add(new SequenceMessage(sequence.Name, message));
                progress.Clear();
                StandardError.WriteLine($"{sequence.Name}: {message}");
            }

            stop.ThrowIfCancellationRequested();
        }

        return _report;
    }

    /// <summary>Returns whether the last day of a period is earlier than a date.</summary>
    internal static bool EndsBefore(RegisterInfo register, string period, DateOnly date)
    {
        var rule = register.GetPeriodRule();
        return rule.Kind != PeriodKind.None
            && rule.TryParsePeriodName(period, out var start)
            && rule.GetNextPeriodStartDate(start) <= date;
    }

    private async Task ArchiveSequenceAsync(
        ISequence sequence,
        ProgressLine progress,
        string progressText,
        CancellationToken stop
    )
    {
        var name = sequence.Name;
        progress.Show(progressText);
        var info = await sequence.GetAsync(cancellationToken: stop) ?? throw ClientErrors.SequenceNotFound(name);
        var register = info.Register
            ?? throw new CommandException("The sequence has no format, so it has nothing to archive.");
        if (register is { Period: NumberPeriod.Never, UnarchivedPeriods: [{ Closed: false }] })
        {
            var advice = $"It has no periods. To archive its numbers, run 'ordo seq register {name} --archive FILE'.";
            _report.Skipped.Add(new SequenceMessage(name, advice));
            Print($"skipped {name}: {advice}");
            return;
        }

        var duePeriods = register
            .UnarchivedPeriods.Where(period =>
                period.Closed || (closeBefore is { } date && EndsBefore(register, period.Name, date))
            )
            .ToList();
        if (duePeriods.Count < register.UnarchivedPeriods.Count)
        {
            SequenceWithOpenPeriod ??= name;
        }

        if (duePeriods.Count > 0 && !isDryRun)
        {
            directory.Prepare(name);
        }

        foreach (var (period, isClosed) in duePeriods.Select(due => (due.Name, due.Closed)))
        {
            stop.ThrowIfCancellationRequested();
            if (!isClosed)
            {
                if (!isDryRun)
                {
                    await sequence.ClosePeriodAsync(period, CancellationToken.None);
                }

                _report.Closed.Add(new ClosedPeriodItem(name, period));
                Print($"{(isDryRun ? "would close" : "closed")} {period} of {name}");
            }

            if (isDryRun)
            {
                _report.Archived.Add(new ArchivedPeriodItem(name, period, File: null, ArchivedCount: null));
                Print($"would archive {period} of {name} in {directory.GetSequencePath(name)}");
            }
            else if (await directory.ArchiveAsync(sequence, period, stop) is { } result)
            {
                _report.Archived.Add(new ArchivedPeriodItem(name, period, result.File, result.ArchivedCount));
                Print(result.Summary);
            }
        }

        void Print(string line)
        {
            progress.Clear();
            output.WriteLine(line);
            progress.Show(progressText);
        }
    }
}

/// <summary>What a run did, or what a dry run would do. This is the output of <c>--json</c>.</summary>
internal sealed record ArchiveReport(
    bool DryRun,
    List<ClosedPeriodItem> Closed,
    List<ArchivedPeriodItem> Archived,
    List<SequenceMessage> Skipped,
    List<SequenceMessage> Errors
);

internal sealed record ClosedPeriodItem(string Name, string Period);

/// <summary>An archived period. The file and the count are null in a dry run.</summary>
internal sealed record ArchivedPeriodItem(string Name, string Period, string? File, long? ArchivedCount);

internal sealed record SequenceMessage(string Name, string Message);
