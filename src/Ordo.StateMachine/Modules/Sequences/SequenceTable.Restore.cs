using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;

namespace Ordo.StateMachine;

// What a restore and the release commands after it do to sequences.
public sealed partial class SequenceTable
{
    internal RestoreFenceTable RestoreFences { get; }

    /// <summary>Returns the active fences, ordered by name and period. Empty unless the cluster was restored.</summary>
    public IReadOnlyList<RestoreFence> ListActiveRestoreFences() =>
        [
            .. RestoreFences
                .AllFences.Where(fence => fence.IsActive)
                .Order(Comparer<RestoreFence>.Create(RestoreFence.Compare)),
        ];

    /// <summary>Fences every sequence and period, including those that this state does not know.</summary>
    internal void FenceAllAfterRestore(long backupTimeMs)
    {
        var knownScopes = new List<(string Name, DateOnly? Period)>();
        foreach (var name in _tombstones.Names)
        {
            knownScopes.Add((name, null));
        }

        foreach (var sequence in _byName.Values)
        {
            knownScopes.Add((sequence.Row.Name, null));
            foreach (var period in sequence.NumberRegister?.Periods ?? [])
            {
                knownScopes.Add((sequence.Row.Name, period.Row.PeriodStartDate));
            }
        }

        RestoreFences.FenceAll(knownScopes, backupTimeMs);
    }

    /// <summary>Executes a release that has no printed numbers. A rejected release changes nothing.</summary>
    internal CommandStatus ReleaseRestoreFence(ReleaseFenceCommand release, CommandContext context)
    {
        if (release.SequenceName.Length == 0)
        {
            return ReleaseRestoreFencesClusterWide(release);
        }

        if (release.IsSequenceNeverUsed && HasIssuedNumbers(release.SequenceName))
        {
            return CommandStatus.ConfigurationMismatch;
        }

        var coversOnlyLatestRestore =
            release is { LastUsedId: 0, AllowNewNamesOrPeriods: false, IsSequenceNeverUsed: false };
        if (coversOnlyLatestRestore && RestoreFences.HasInheritedFence(release.SequenceName))
        {
            return CommandStatus.FencedAfterRestore;
        }

        if (IsRestoreFenceTableFullFor(release.SequenceName))
        {
            return CommandStatus.SequenceQuotaExceeded;
        }

        return Find(release.SequenceName) switch
        {
            null => ReleaseRestoreFenceOfMissingSequence(release, context),
            { NumberRegister: { } register } => ReleaseRestoreFenceOfRegister(register, release, context),
            var sequence => ReleaseRestoreFenceOfPlainSequence(sequence, release),
        };
    }

    /// <summary>Whether releasing a name would add an entry to a fence table that has reached its limit.</summary>
    /// <remarks>
    /// While unknown names are fenced, every released name needs an entry, which outlives its sequence. The limit leaves
    /// space for a full backup and as many names again. Allowing new names removes the released entries.
    /// </remarks>
    internal bool IsRestoreFenceTableFullFor(string name) =>
        RestoreFences.FindEffectiveFence(name).IsActive
        && !RestoreFences.ContainsSequenceName(name)
        && RestoreFences.SequenceNameCount > 2 * _limits.MaxSequences;

    /// <summary>Whether this state shows that a name has issued a number.</summary>
    private bool HasIssuedNumbers(string name) =>
        Find(name) switch
        {
            null => _tombstones.TryFind(name, out var tombstone) && tombstone.NextId > 1,
            { NumberRegister: { } register } => register.Periods.Any(period =>
                period.Row.LastIssuedId >= period.Row.StartId
            ),
            var sequence => sequence.Row.LastId >= sequence.Row.StartId,
        };

    private CommandStatus ReleaseRestoreFencesClusterWide(ReleaseFenceCommand release)
    {
        if (release.AllowNewNamesOrPeriods)
        {
            RestoreFences.AllowNewSequenceNames();
            return CommandStatus.Ok;
        }

        if (release.SkipIdCount == 0)
        {
            RestoreFences.ReleaseFencesOfLatestRestore();
            return CommandStatus.Ok;
        }

        // Skipping IDs helps only where the backup says from which ID to skip.
        var sequences = _byName
            .Values.Where(sequence =>
                sequence.NumberRegister is null
                && RestoreFences.ContainsSequenceName(sequence.Row.Name)
                && RestoreFences.FindEffectiveFence(sequence.Row.Name).State == RestoreFenceState.Fenced
            )
            .ToList();
        if (!sequences.TrueForAll(sequence => sequence.Row.TrySkipIds(release.SkipIdCount, out _)))
        {
            return CommandStatus.SequenceExhausted;
        }

        sequences.ForEach(sequence => ReleaseRestoreFenceOfPlainSequence(sequence, release));
        return CommandStatus.Ok;
    }

    private CommandStatus ReleaseRestoreFenceOfPlainSequence(Sequence sequence, ReleaseFenceCommand release)
    {
        if (release.AllowNewNamesOrPeriods)
        {
            return CommandStatus.RegisterNotFound;
        }

        // A repeated release must not skip IDs again. A last ID still counts, because the first may have been too low.
        if (release.LastUsedId == 0 && !RestoreFences.FindEffectiveFence(sequence.Row.Name).IsActive)
        {
            return CommandStatus.Ok;
        }

        var row = sequence.Row;
        var succeeded =
            release.LastUsedId > 0
                ? row.TrySkipPastId(release.LastUsedId, out var next)
                : row.TrySkipIds(release.SkipIdCount, out next);
        if (!succeeded)
        {
            return CommandStatus.SequenceExhausted;
        }

        _contentHash.ReplaceRecordAndUpdateHash(ref sequence.Row, next);
        RestoreFences.ReleaseSequence(row.Name);
        return CommandStatus.Ok;
    }

    private CommandStatus ReleaseRestoreFenceOfRegister(
        Register register,
        ReleaseFenceCommand release,
        CommandContext context
    )
    {
        if (release.LastUsedId > 0)
        {
            // A printed number may consist of digits only.
            return Registers.AdvancePeriodsAndReleaseFences(
                register,
                [release.LastUsedId.ToString(CultureInfo.InvariantCulture)],
                context
            );
        }

        if (release.SkipIdCount > 0)
        {
            return CommandStatus.NumberNotFound; // A register accounts for every number, so it cannot skip any.
        }

        if (release.AllowNewNamesOrPeriods)
        {
            RestoreFences.AllowNewPeriods(release.SequenceName);
        }
        else
        {
            RestoreFences.ReleaseSequence(release.SequenceName);
        }

        return CommandStatus.Ok;
    }

    /// <summary>Releases a name that has no sequence: the backup does not know it, or knows it as removed.</summary>
    private CommandStatus ReleaseRestoreFenceOfMissingSequence(ReleaseFenceCommand release, CommandContext context)
    {
        var name = release.SequenceName;
        if (release.AllowNewNamesOrPeriods || release.SkipIdCount > 0)
        {
            return CommandStatus.NotFound;
        }

        if (release.LastUsedId == long.MaxValue)
        {
            return CommandStatus.SequenceExhausted;
        }

        // A removal in the backup stays in force, unless the last ID proves that the sequence was created again.
        // Without a sequence there is nowhere to record the ID, so the name must stay fenced.
        if (
            release.LastUsedId > 0
            && _tombstones.TryFind(name, out var tombstone)
            && release.LastUsedId < tombstone.NextId
        )
        {
            var agreesWithBackup = release.LastUsedId == tombstone.NextId - 1;
            return agreesWithBackup ? CommandStatus.Ok : CommandStatus.NotFound;
        }

        if (release.LastUsedId > 0)
        {
            if (CheckQuota(name.Length, context) is not null)
            {
                return CommandStatus.SequenceQuotaExceeded;
            }

            // It gets the settings of a sequence that its first request created.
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
        return CommandStatus.Ok;
    }
}
