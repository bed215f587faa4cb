using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.Globalization;
using System.Linq;

namespace Ordo.StateMachine;

// This file suspends sequences after a restore, raises their counters, and resumes them. A rejected command changes
// nothing.
//
// A backup lacks the numbers that were issued after it was taken. For example, it may end at ID 40 although 42 is in
// use. A restore therefore suspends every sequence until an operator states which numbers are in use.
//
// The backup also lacks the sequences that were created after it, so a restore suspends "new names" too. This means
// that a sequence that is created now starts suspended. New names can resume only after all sequences have, so deleting
// and recreating a sequence does not end its suspension.
internal sealed partial class SequenceTable
{
    private readonly OptionalRow<SuspendedNamesRow> _suspendedNames = new(services.Tracker);

    private Suspension InitialSuspension => _suspendedNames.Row?.Suspension ?? Suspension.None;

    public int SuspendedCount { get; private set; }

    public bool AreNewNamesSuspended => _suspendedNames.Row is not null;

    public long? BackupTimeMs => _suspendedNames.Row?.BackupTimeMs;

    public IReadOnlyList<string> AwaitedExports => _suspendedNames.Row?.AwaitedExports?.Split(' ') ?? [];

    public override void OnRestore(CommandContext context, long backupTimeMs)
    {
        foreach (var sequence in _byName.Values)
        {
            SetSuspension(sequence, Suspend(sequence.Row.IsSuspended), margin: null);
            RecordUse(sequence, context); // The backup lacks the later uses.
        }

        // A sequence that is deleted in the backup may have been created again later, and may have issued more IDs. The
        // next ID in its tombstone is therefore no longer a safe place to continue.
        foreach (var tombstone in _tombstones.Rows)
        {
            _tombstones.Set(tombstone.ToUnconfirmed(services.HasFeatureLevel(FeatureLevel.Second)));
        }

        var names = _suspendedNames.Row ?? new SuspendedNamesRow(Suspension.Suspended, backupTimeMs);
        _suspendedNames.Set(names with { Suspension = Suspend(AreNewNamesSuspended) });

        static Suspension Suspend(bool wasSuspended) => wasSuspended ? Suspension.MustBeNamed : Suspension.Suspended;
    }

    public override bool AreLoadedRecordsConsistent() => SuspendedCount == 0 || AreNewNamesSuspended;

    /// <inheritdoc cref="RestoredSequences.AwaitExports"/>
    internal void AwaitExports(IEnumerable<string> exportIds)
    {
        var names = _suspendedNames.Row ?? throw new InvalidOperationException("The state has not been restored.");
        var all = AwaitedExports.Union(exportIds, StringComparer.Ordinal).ToList();
        _suspendedNames.Set(names with { AwaitedExports = all.Count > 0 ? string.Join(' ', all) : null });
    }

    internal CommandResult RejectAsSuspended(bool exists)
    {
        var backupTimeMs = BackupTimeMs ?? throw new UnreachableException("New names were resumed before a sequence.");
        return CommandResult.FromStatus(CommandStatus.SequenceSuspended, new SuspendedSequence(backupTimeMs, exists));
    }

    public CommandResult PreviewAdvance(string name, string afterNumber)
    {
        if (Find(name) is not { } sequence)
        {
            return DescribeMissing(name);
        }

        if (sequence.Numbering is not null)
        {
            return sequence.Numbering.PreviewAdvance(afterNumber);
        }

        var row = sequence.Row;
        return SkipPastIds(row, [afterNumber], mayExhaust: false, out var raised)
            ?? CommandResult.Ok(
                new AdvancedSequence(
                    row.NextId.ToString(CultureInfo.InvariantCulture),
                    raised.NextId.ToString(CultureInfo.InvariantCulture),
                    SkippedCount: long.CreateSaturating(((Int128)raised.LastId - row.LastId) / row.Step)
                )
            );
    }

    /// <summary>
    /// Returns a temporary sequence as it would be created now, without adding it to the state. A preview uses it to
    /// check the numbers of a sequence that does not exist yet.
    /// </summary>
    internal Sequence Draft(RecordTracker scratch, string name, long start, long step)
    {
        var row = SequenceState.Create(name, start, step, IdempotencyKeyRules.DefaultRetentionMs);
        return new Sequence(scratch, row with { Suspension = InitialSuspension });
    }

    /// <summary>Runs the checks of <see cref="Resume"/>, and changes nothing.</summary>
    internal ResumePreview PreviewResume(Sequence sequence, ResumeEvidence evidence, IEnumerable<string> earlierSeries)
    {
        var row = sequence.Row;
        var wasRestored = row.IsSuspended || row.ResumeMargin is not null;
        if (evidence is not ResumeEvidence.UsedNumbers used)
        {
            return new ResumePreview(CheckStatement(sequence, evidence, out _), wasRestored);
        }

        var preview = new ResumePreview(WasRestored: wasRestored);
        if (sequence.Numbering is { } numbering)
        {
            numbering.PreviewUsedNumbers(used.Numbers, earlierSeries, preview);
        }
        else if (FindHighestId(row, used.Numbers, mayExhaust: true, preview.RejectedNumbers) is { } id)
        {
            var last = sequence.HasIssuedNumbers ? $"{row.LastId}" : null;
            var ahead = long.CreateSaturating(((Int128)id - row.LastId) / row.Step);
            preview.Counters.Add(new UsedCounter(Period: "", Series: "", $"{id}", id, last, ahead));
        }

        return preview;
    }

    private CommandResult Advance(AdvanceSequenceCommand command, CommandContext context)
    {
        var preview = PreviewAdvance(command.Name, command.AfterNumber);
        if (preview.Status != CommandStatus.Ok)
        {
            return preview;
        }

        var sequence = Find(command.Name)!;
        var result = sequence.Numbering is { } numbering
            ? numbering.Advance(command.AfterNumber, command.Reason, context)
            : RecordUsedIds(sequence, [command.AfterNumber], mayExhaust: false);
        return result.Status == CommandStatus.Ok ? result with { Payload = preview.Payload } : result;
    }

    private CommandResult Resume(ResumeSequenceCommand command, CommandContext context)
    {
        if (Find(command.Name) is not { } sequence)
        {
            return ResumeDeleted(command);
        }

        var result = command.Evidence switch
        {
            ResumeEvidence.UsedNumbers used => sequence.Numbering is { } numbering
                ? numbering.RecordUsedNumbers(used.Numbers, sequence.Row.IsSuspended ? BackupTimeMs : null, context)
                : RecordUsedIds(sequence, used.Numbers, mayExhaust: true),
            _ => CheckStatement(sequence, command.Evidence, out var raised) ?? Raise(sequence, raised),
        };
        var hasMore = command.Evidence is ResumeEvidence.UsedNumbers { HasMore: true };
        if (result.Status != CommandStatus.Ok || hasMore || !sequence.Row.IsSuspended)
        {
            return result;
        }

        SetSuspension(sequence, Suspension.None, (command.Evidence as ResumeEvidence.Omitted)?.SkipCount ?? 0);
        return ResumeOutcome.Changed;
    }

    private CommandResult ResumeNewNames()
    {
        if (SuspendedCount > 0)
        {
            return CommandResult.FromStatus(CommandStatus.SequencesStillSuspended);
        }

        var result = AreNewNamesSuspended ? ResumeOutcome.Changed : ResumeOutcome.Unchanged;
        _suspendedNames.Set(null);
        return result;
    }

    /// <summary>
    /// Checks a statement that lists no numbers, which is <see cref="ResumeEvidence.NoNumbers"/> or
    /// <see cref="ResumeEvidence.Omitted"/>. Returns a rejection, or null if the statement is accepted. In that case,
    /// <paramref name="raised"/> is the sequence's row after skipping any requested IDs.
    /// </summary>
    private static CommandResult? CheckStatement(Sequence sequence, ResumeEvidence evidence, out SequenceState raised)
    {
        var row = sequence.Row;
        raised = row;
        if (evidence is not ResumeEvidence.Omitted(var skipCount))
        {
            var isWrong = row.IsSuspended && sequence.HasIssuedNumbers;
            return isWrong ? CommandResult.FromStatus(CommandStatus.SequenceAlreadyUsed) : null;
        }

        if (row.Suspension == Suspension.MustBeNamed)
        {
            return CommandResult.FromStatus(CommandStatus.SequenceMustBeNamed);
        }

        if (sequence.Numbering is not null)
        {
            return null; // A margin would be a gap in the document numbers.
        }

        if (!row.IsSuspended)
        {
            return skipCount > row.ResumeMargin ? CommandResult.FromStatus(CommandStatus.SkipTooLate) : null;
        }

        if (skipCount is null)
        {
            return CommandResult.FromStatus(CommandStatus.SkipRequired);
        }

        return row.TrySkipIds(skipCount.Value, out raised)
            ? null
            : CommandResult.FromStatus(CommandStatus.SequenceExhausted);
    }

    private CommandResult RecordUsedIds(Sequence sequence, IReadOnlyList<string> numbers, bool mayExhaust) =>
        SkipPastIds(sequence.Row, numbers, mayExhaust, out var raised) ?? Raise(sequence, raised);

    /// <summary>
    /// Computes the row of a sequence without a format that continues after the highest of the given IDs. Returns the
    /// rejection of the first invalid ID, or null if all are valid.
    /// </summary>
    private CommandResult? SkipPastIds(
        in SequenceState row,
        IReadOnlyList<string> numbers,
        bool mayExhaust,
        out SequenceState raised
    )
    {
        List<NumberRejection> rejections = [];
        TrySkipPastId(row, FindHighestId(row, numbers, mayExhaust, rejections) ?? row.LastId, mayExhaust, out raised);
        return rejections is [var first, ..] ? first.Result : null;
    }

    /// <summary>
    /// Returns the highest valid ID among the numbers, or null if there is none. A number is added to the rejections if
    /// it is not an ID, or if <see cref="TrySkipPastId"/> rejects it.
    /// </summary>
    private long? FindHighestId(
        in SequenceState row,
        IReadOnlyList<string> numbers,
        bool mayExhaust,
        List<NumberRejection> rejections
    )
    {
        services.Work.CountScan(numbers.Count);
        long? highestId = null;
        for (var index = 0; index < numbers.Count; index++)
        {
            var text = numbers[index];
            if (text.Length > SequenceRules.MaxNumberLength || SequenceRules.ParseId(text) is not { } id)
            {
                var number = new UnrecognizedNumber(text, Format: "");
                rejections.Add(new(index, CommandResult.FromStatus(CommandStatus.InvalidNumber, number)));
            }
            else if (!TrySkipPastId(row, id, mayExhaust, out _))
            {
                rejections.Add(new(index, CommandResult.FromStatus(CommandStatus.SequenceExhausted)));
            }
            else
            {
                highestId = Math.Max(highestId ?? id, id);
            }
        }

        return highestId;
    }

    /// <summary>Returns false if the sequence could not continue after the ID, unless that is accepted.</summary>
    /// <remarks>
    /// A sequence can have issued its final ID after the backup, which a resume accepts from feature level 2. Far from
    /// the end of the IDs, such a number is a mistake that would make the sequence unusable.
    /// </remarks>
    private bool TrySkipPastId(in SequenceState row, long id, bool mayExhaust, out SequenceState raised)
    {
        if (row.TrySkipPastId(id, out raised))
        {
            return true;
        }

        var steps = ((Int128)id - row.LastId) / row.Step;
        if (!mayExhaust || steps > RegisterRules.MaxNumbersPerRange || !services.HasFeatureLevel(FeatureLevel.Second))
        {
            return false;
        }

        raised = row with { LastId = (long)(row.LastId + (steps * row.Step)) };
        return true;
    }

    private static CommandResult Raise(Sequence sequence, in SequenceState raised)
    {
        if (raised.LastId <= sequence.Row.LastId)
        {
            return ResumeOutcome.Unchanged;
        }

        sequence.Update(raised);
        return ResumeOutcome.Changed;
    }

    private void SetSuspension(Sequence sequence, Suspension suspension, long? margin)
    {
        SuspendedCount -= sequence.Row.IsSuspended ? 1 : 0;
        sequence.Update(sequence.Row with { Suspension = suspension, ResumeMargin = margin });
        SuspendedCount += sequence.Row.IsSuspended ? 1 : 0;
    }
}
