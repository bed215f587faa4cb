using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.Globalization;

namespace Ordo.StateMachine;

// This file suspends sequences after a restore, raises their counters, and resumes them. New names stay suspended for
// as long as any sequence is, so deleting and recreating a sequence does not end its suspension. A rejected command
// changes nothing.
internal sealed partial class SequenceTable
{
    private readonly OptionalRow<SuspendedNamesRow> _suspendedNames = new(services.Tracker);

    private Suspension InitialSuspension => _suspendedNames.Row?.Suspension ?? Suspension.None;

    public int SuspendedCount { get; private set; }

    public bool AreNewNamesSuspended => _suspendedNames.Row is not null;

    public long? BackupTimeMs => _suspendedNames.Row?.BackupTimeMs;

    public override void OnRestore(CommandContext context)
    {
        foreach (var sequence in _byName.Values)
        {
            SetSuspension(sequence, Suspend(sequence.Row.IsSuspended));
        }

        // A deleted sequence may have been continued after the backup, so its next ID is no longer known.
        foreach (var tombstone in _tombstones.Rows)
        {
            _tombstones.Set(tombstone with { NextId = null });
        }

        _suspendedNames.Set(
            new SuspendedNamesRow(Suspend(AreNewNamesSuspended), BackupTimeMs ?? context.ClusterTimeMs)
        );

        static Suspension Suspend(bool wasSuspended) => wasSuspended ? Suspension.MustBeNamed : Suspension.Suspended;
    }

    public override bool AreLoadedRecordsConsistent() => SuspendedCount == 0 || AreNewNamesSuspended;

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
        return SkipPastIds(row, [afterNumber], out var raised)
            ?? CommandResult.Ok(
                new AdvancedSequence(
                    row.NextId.ToString(CultureInfo.InvariantCulture),
                    raised.NextId.ToString(CultureInfo.InvariantCulture),
                    SkippedCount: long.CreateSaturating(((Int128)raised.LastId - row.LastId) / row.Step)
                )
            );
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
            : RecordUsedIds(sequence, [command.AfterNumber]);
        return result.Status == CommandStatus.Ok ? preview : result;
    }

    private CommandResult Resume(ResumeSequenceCommand command, CommandContext context)
    {
        if (Find(command.Name) is not { } sequence)
        {
            return DescribeMissing(command.Name);
        }

        var result = command.Evidence switch
        {
            ResumeEvidence.UsedNumbers used => sequence.Numbering is { } numbering
                ? numbering.RecordUsedNumbers(used.Numbers, sequence.Row.IsSuspended ? BackupTimeMs : null, context)
                : RecordUsedIds(sequence, used.Numbers),
            _ when !sequence.Row.IsSuspended => ResumeOutcome.Unchanged,
            ResumeEvidence.NoNumbers => sequence.HasIssuedNumbers
                ? CommandResult.FromStatus(CommandStatus.SequenceAlreadyUsed)
                : ResumeOutcome.Unchanged,
            ResumeEvidence.Omitted omitted => AcceptOmission(sequence, omitted.SkipCount),
            _ => throw new UnreachableException(),
        };
        var hasMore = command.Evidence is ResumeEvidence.UsedNumbers { HasMore: true };
        if (result.Status != CommandStatus.Ok || hasMore || !sequence.Row.IsSuspended)
        {
            return result;
        }

        SetSuspension(sequence, Suspension.None);
        return ResumeOutcome.Changed;
    }

    private CommandResult ResumeNewNames()
    {
        if (SuspendedCount > 0)
        {
            return CommandResult.FromStatus(CommandStatus.SequencesStillSuspended);
        }

        var outcome = new ResumeOutcome(HasChanged: AreNewNamesSuspended);
        _suspendedNames.Set(null);
        return CommandResult.Ok(outcome);
    }

    private static CommandResult AcceptOmission(Sequence sequence, long? skipCount)
    {
        if (sequence.Row.Suspension == Suspension.MustBeNamed)
        {
            return CommandResult.FromStatus(CommandStatus.SequenceMustBeNamed);
        }

        if (sequence.Numbering is not null)
        {
            return ResumeOutcome.Unchanged; // A margin would be a gap in the document numbers.
        }

        if (skipCount is null)
        {
            return CommandResult.FromStatus(CommandStatus.SkipRequired);
        }

        return sequence.Row.TrySkipIds(skipCount.Value, out var raised)
            ? Raise(sequence, raised)
            : CommandResult.FromStatus(CommandStatus.SequenceExhausted);
    }

    private CommandResult RecordUsedIds(Sequence sequence, IReadOnlyList<string> numbers) =>
        SkipPastIds(sequence.Row, numbers, out var raised) ?? Raise(sequence, raised);

    /// <summary>Computes the row that continues after the highest of some IDs, or returns a rejection.</summary>
    private CommandResult? SkipPastIds(in SequenceState row, IReadOnlyList<string> numbers, out SequenceState raised)
    {
        raised = row;
        services.Work.CountScan(numbers.Count);
        var highestId = 0L;
        foreach (var number in numbers)
        {
            if (SequenceRules.ParseId(number) is not { } id)
            {
                return CommandResult.FromStatus(CommandStatus.InvalidNumber, new UnrecognizedNumber(number, ""));
            }

            highestId = Math.Max(highestId, id);
        }

        return row.TrySkipPastId(highestId, out raised)
            ? null
            : CommandResult.FromStatus(CommandStatus.SequenceExhausted);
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

    private void SetSuspension(Sequence sequence, Suspension suspension)
    {
        SuspendedCount -= sequence.Row.IsSuspended ? 1 : 0;
        sequence.Update(sequence.Row with { Suspension = suspension });
        SuspendedCount += sequence.Row.IsSuspended ? 1 : 0;
    }
}
