using System;
using System.Linq;

namespace Ordo.StateMachine;

// This file handles a resume that names a deleted sequence of plain IDs, whose rows a database usually still has. The
// sequence stays deleted, and its tombstone remembers the higher of the two last IDs. That also confirms an ID which a
// restore has put in doubt, so the name can be created again.
internal sealed partial class SequenceTable
{
    /// <summary>Runs the checks of a resume for a sequence that does not exist, as feature level 2 does.</summary>
    internal ResumePreview PreviewResumeOfMissing(ResumeSequenceCommand command)
    {
        if (
            FindTombstone(command.Name) is not { LowestNextId: { } nextId } tombstone
            || command.Evidence is ResumeEvidence.Omitted
        )
        {
            return new ResumePreview(DescribeMissing(command.Name));
        }

        var preview = new ResumePreview(WasRestored: tombstone.NextId is null) { IsDeleted = true };
        var row = SequenceState.Create(command.Name, nextId, step: 1, IdempotencyKeyRules.DefaultRetentionMs);
        if (
            command.Evidence is ResumeEvidence.UsedNumbers used
            && FindHighestId(row, used.Numbers, mayExhaust: false, preview.RejectedNumbers) is { } id
        )
        {
            var last = nextId > 0 ? $"{row.LastId}" : null;
            preview.Counters.Add(new UsedCounter(Period: "", Series: "", $"{id}", id, last, id - row.LastId));
        }

        return preview;
    }

    private CommandResult ResumeDeleted(ResumeSequenceCommand command)
    {
        if (!services.HasFeatureLevel(FeatureLevel.Second))
        {
            return DescribeMissing(command.Name);
        }

        var preview = PreviewResumeOfMissing(command);
        if ((preview.Rejection ?? preview.RejectedNumbers.FirstOrDefault()?.Result) is { } rejection)
        {
            return rejection;
        }

        var tombstone = FindTombstone(command.Name)!.Value;
        var nextId = Math.Max(tombstone.LowestNextId!.Value, preview.Counters is [var used] ? used.HighestId + 1 : 0);
        var staysUnconfirmed =
            tombstone.NextId is null && command.Evidence is ResumeEvidence.UsedNumbers { HasMore: true };
        var raised = staysUnconfirmed
            ? tombstone with
            {
                UnconfirmedNextId = nextId,
            }
            : tombstone with
            {
                NextId = nextId,
                UnconfirmedNextId = null,
            };
        if (raised == tombstone)
        {
            return ResumeOutcome.Unchanged;
        }

        _tombstones.Set(raised);
        return ResumeOutcome.Changed;
    }
}
