using System;
using System.Collections.Generic;
using System.Linq;

namespace Ordo.StateMachine;

// A restore blocks (fences) all sequences, because they may have issued numbers after the backup. This file sets those
// blocks, and executes the release commands with which an operator removes them.
internal sealed partial class SequenceTable
{
    /// <summary>
    /// The result that rejects a command to unblock a sequence when <see cref="RestoreFences"/> is full. That table
    /// records which sequences are blocked after a restore.
    /// </summary>
    internal static CommandResult FenceTableFull =>
        new ExceededQuota(QuotaResource.Sequences, QuotaScope.Cluster).ToResult();

    internal RestoreFenceTable RestoreFences { get; } = new(services.ContentHash);

    public IReadOnlyList<RestoreFence> ListActiveRestoreFences() =>
        [
            .. RestoreFences
                .AllFences.Where(fence => fence.IsActive)
                .Order(Comparer<RestoreFence>.Create(RestoreFence.Compare)),
        ];

    /// <summary>
    /// Blocks every sequence and period from issuing numbers, including those that are missing from the backup.
    /// </summary>
    public override void OnRestore(CommandContext context)
    {
        var knownScopes = new List<(string Name, PeriodKey? Period)>();
        foreach (var name in _tombstones.Names)
        {
            knownScopes.Add((name, null));
        }

        foreach (var sequence in _byName.Values)
        {
            knownScopes.Add((sequence.Row.Name, null));
            foreach (var period in sequence.NumberRegister?.Periods ?? [])
            {
                // In a register with series, a period without a series issues no numbers, so it needs no fence.
                if (period.Row.Series.Length > 0 || !sequence.NumberRegister!.HasSeries)
                {
                    knownScopes.Add((sequence.Row.Name, period.Row.Key));
                }
            }
        }

        RestoreFences.FenceAll(knownScopes, backupTimeMs: context.ClusterTimeMs);
    }

    /// <summary>
    /// Executes a command that unblocks sequences after a restore. A rejected command changes nothing.
    /// </summary>
    private CommandResult ReleaseRestoreFence(ReleaseFenceCommand release, CommandContext context)
    {
        if (release.LastUsedNumbers.Count > 0)
        {
            return Registers.ReleaseRestoreFence(release, context);
        }

        if (release.SequenceName.Length == 0)
        {
            return ReleaseRestoreFencesClusterWide(release);
        }

        if (release.IsSequenceNeverUsed && HasIssuedNumbers(release.SequenceName))
        {
            return CommandResult.FromStatus(CommandStatus.SequenceAlreadyUsed);
        }

        var coversOnlyLatestRestore =
            release is { LastUsedId: 0, AllowNewNamesOrPeriods: false, IsSequenceNeverUsed: false };
        if (coversOnlyLatestRestore && RestoreFences.HasInheritedFence(release.SequenceName))
        {
            return CommandResult.FromStatus(CommandStatus.LastNumberRequired);
        }

        if (IsRestoreFenceTableFullFor(release.SequenceName))
        {
            return FenceTableFull;
        }

        return Find(release.SequenceName) switch
        {
            null => ReleaseRestoreFenceOfMissingSequence(release, context),
            { NumberRegister: not null } => ReleaseRestoreFenceOfRegister(release),
            var sequence => ReleaseRestoreFenceOfPlainSequence(sequence, release),
        };
    }

    /// <summary>
    /// Returns true if <see cref="RestoreFences"/> is full and unblocking this sequence name would add an entry to it.
    /// </summary>
    /// <remarks>
    /// After a restore, a default entry in that table blocks all names that are missing from the backup. Unblocking one
    /// of these names adds an entry that overrides the default. The entry remains until an operator allows all new
    /// names, even if the sequence is removed. To bound this growth, the table is limited to twice the maximum number
    /// of sequences.
    /// </remarks>
    internal bool IsRestoreFenceTableFullFor(string name) =>
        RestoreFences.FindEffectiveFence(name).IsActive
        && !RestoreFences.ContainsSequenceName(name)
        && RestoreFences.SequenceNameCount > 2 * _limits.MaxSequences;

    /// <summary>
    /// Returns whether an existing or removed sequence with this name is known to have issued a number.
    /// </summary>
    private bool HasIssuedNumbers(string name) =>
        Find(name) switch
        {
            null => _tombstones.TryFind(name, out var tombstone) && tombstone.NextId > 1,
            { NumberRegister: { } register } => register.Periods.Any(period =>
                period.Row.LastIssuedId >= period.Row.StartId
            ),
            var sequence => sequence.Row.LastId >= sequence.Row.StartId,
        };

    private CommandResult ReleaseRestoreFencesClusterWide(ReleaseFenceCommand release)
    {
        if (release.AllowNewNamesOrPeriods)
        {
            RestoreFences.AllowNewSequenceNames();
            return CommandResult.Ok();
        }

        if (release.SkipIdCount == 0)
        {
            RestoreFences.ReleaseFencesOfLatestRestore();
            return CommandResult.Ok();
        }

        // Skip IDs only in sequences that are in the backup and have no register. A missing sequence has no known last
        // ID to skip from, and a register allows no gaps.
        var sequences = _byName
            .Values.Where(sequence =>
                sequence.NumberRegister is null
                && RestoreFences.ContainsSequenceName(sequence.Row.Name)
                && RestoreFences.FindEffectiveFence(sequence.Row.Name).State == RestoreFenceState.Fenced
            )
            .ToList();
        if (!sequences.TrueForAll(sequence => sequence.Row.TrySkipIds(release.SkipIdCount, out _)))
        {
            return CommandResult.FromStatus(CommandStatus.SequenceExhausted);
        }

        sequences.ForEach(sequence => ReleaseRestoreFenceOfPlainSequence(sequence, release));
        return CommandResult.Ok();
    }

    private CommandResult ReleaseRestoreFenceOfPlainSequence(Sequence sequence, ReleaseFenceCommand release)
    {
        if (release.AllowNewNamesOrPeriods)
        {
            return CommandResult.FromStatus(CommandStatus.RegisterNotFound);
        }

        // If the sequence is already unblocked, a repeated command must not skip IDs again. A command that states a
        // last used ID is still applied, because the operator may be correcting a value that was too low.
        if (release.LastUsedId == 0 && !RestoreFences.FindEffectiveFence(sequence.Row.Name).IsActive)
        {
            return CommandResult.Ok();
        }

        var row = sequence.Row;
        var succeeded =
            release.LastUsedId > 0
                ? row.TrySkipPastId(release.LastUsedId, out var next)
                : row.TrySkipIds(release.SkipIdCount, out next);
        if (!succeeded)
        {
            return CommandResult.FromStatus(CommandStatus.SequenceExhausted);
        }

        _contentHash.ReplaceRecordAndUpdateHash(ref sequence.Row, next);
        RestoreFences.ReleaseSequence(row.Name);
        return CommandResult.Ok();
    }

    private CommandResult ReleaseRestoreFenceOfRegister(ReleaseFenceCommand release)
    {
        if (release.LastUsedId > 0 || release.SkipIdCount > 0)
        {
            // An ID does not identify a period. A register also accounts for every number, so it cannot skip any.
            return CommandResult.FromStatus(CommandStatus.FormattedNumberRequired);
        }

        if (release.AllowNewNamesOrPeriods)
        {
            RestoreFences.AllowNewPeriods(release.SequenceName);
        }
        else
        {
            RestoreFences.ReleaseSequence(release.SequenceName);
        }

        return CommandResult.Ok();
    }

    /// <summary>
    /// Unblocks the name of a sequence that does not exist in the restored cluster. The backup either lacks the
    /// sequence or lists it as removed.
    /// </summary>
    private CommandResult ReleaseRestoreFenceOfMissingSequence(ReleaseFenceCommand release, CommandContext context)
    {
        var name = release.SequenceName;
        if (release.AllowNewNamesOrPeriods || release.SkipIdCount > 0)
        {
            return CommandResult.FromStatus(CommandStatus.SequenceNotFound);
        }

        if (release.LastUsedId == long.MaxValue)
        {
            return CommandResult.FromStatus(CommandStatus.SequenceExhausted);
        }

        // The backup may list the sequence as removed, for example after ID 100. If the operator states a last used ID
        // above 100, someone recreated the sequence after the backup. For 100 or less, the sequence stays removed. Its
        // name also stays blocked, because no sequence exists to store the stated ID.
        if (
            release.LastUsedId > 0
            && _tombstones.TryFind(name, out var tombstone)
            && release.LastUsedId < tombstone.NextId
        )
        {
            var agreesWithBackup = release.LastUsedId == tombstone.NextId - 1;
            return CommandResult.FromStatus(agreesWithBackup ? CommandStatus.Ok : CommandStatus.SequenceNotFound);
        }

        if (release.LastUsedId > 0)
        {
            if (CheckQuota(name.Length, context) is { } rejection)
            {
                return rejection;
            }

            // The original settings are unknown. Use the defaults that apply when a request for IDs creates a sequence.
            var sequence = Create(name, start: 1, step: 1, IdempotencyKeyRules.DefaultRetentionMs, context, out _);
            var assumedSettingsBackupMs = RestoreFences.FindEffectiveFence(name) is { IsActive: true } fence
                ? Math.Max(fence.BackupTimeMs, 1)
                : 0;
            _contentHash.ReplaceRecordAndUpdateHash(
                ref sequence.Row,
                sequence.Row with
                {
                    LastId = release.LastUsedId,
                    RefenceOnRemovalBackupTimeMs = assumedSettingsBackupMs,
                }
            );
        }

        RestoreFences.ReleaseSequence(name);
        return CommandResult.Ok();
    }
}
