using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;

namespace Ordo.StateMachine;

// What a restore and the release commands after it do to sequences.
public sealed partial class SequenceTable
{
    internal FenceTable Fences { get; }

    /// <summary>Returns the active fences, ordered by name and period. Empty unless the cluster was restored.</summary>
    public IReadOnlyList<Fence> ListFences() =>
        [.. Fences.All.Where(fence => fence.IsActive).Order(Comparer<Fence>.Create(Fence.Compare))];

    /// <summary>Fences every sequence and period, including those that this state does not know.</summary>
    internal void FenceAll(long backupTimeMs)
    {
        var knownScopes = new List<(string Name, DateOnly? Period)>();
        foreach (var name in _tombstones.Names)
        {
            knownScopes.Add((name, null));
        }

        foreach (var sequence in _byName.All)
        {
            knownScopes.Add((sequence.Row.Name, null));
            foreach (var period in sequence.Register?.Periods ?? [])
            {
                knownScopes.Add((sequence.Row.Name, period.Row.PeriodStart));
            }
        }

        Fences.FenceAll(knownScopes, backupTimeMs);
    }

    /// <summary>Executes a release that has no printed numbers. A rejected release changes nothing.</summary>
    internal CommandStatus ReleaseFence(ReleaseFenceCommand release, CommandContext context)
    {
        if (release.Name.Length == 0)
        {
            return ReleaseAllFences(release);
        }

        if (release.NeverUsed && HasIssuedNumbers(release.Name))
        {
            return CommandStatus.ConfigurationMismatch;
        }

        var coversOnlyLatestRestore = release is { LastUsedId: 0, AllowNew: false, NeverUsed: false };
        if (coversOnlyLatestRestore && Fences.HasInheritedFence(release.Name))
        {
            return CommandStatus.FencedAfterRestore;
        }

        if (IsFenceTableFullFor(release.Name))
        {
            return CommandStatus.SequenceQuotaExceeded;
        }

        return Find(release.Name) switch
        {
            null => ReleaseMissingSequenceFence(release, context),
            { Register: { } register } => ReleaseRegisterFence(register, release, context),
            var sequence => ReleasePlainSequenceFence(sequence, release),
        };
    }

    /// <summary>Whether releasing a name would add an entry to a fence table that has reached its limit.</summary>
    /// <remarks>
    /// While unknown names are fenced, every released name needs an entry, which outlives its sequence. The limit leaves
    /// space for a full backup and as many names again. Allowing new names removes the released entries.
    /// </remarks>
    internal bool IsFenceTableFullFor(string name) =>
        Fences.Find(name).IsActive && !Fences.Contains(name) && Fences.SequenceNameCount > 2 * _limits.MaxSequences;

    /// <summary>Whether this state shows that a name has issued a number.</summary>
    private bool HasIssuedNumbers(string name) =>
        Find(name) switch
        {
            null => _tombstones.TryFind(name, out var tombstone) && tombstone.NextId > 1,
            { Register: { } register } => register.Periods.Any(period => period.Row.LastId >= period.Row.StartId),
            var sequence => sequence.Row.LastId >= sequence.Row.Start,
        };

    private CommandStatus ReleaseAllFences(ReleaseFenceCommand release)
    {
        if (release.AllowNew)
        {
            Fences.AllowNewSequenceNames();
            return CommandStatus.Ok;
        }

        if (release.SkipCount == 0)
        {
            Fences.ReleaseFencesOfLatestRestore();
            return CommandStatus.Ok;
        }

        // Skipping IDs helps only where the backup says from which ID to skip.
        var sequences = _byName
            .All.Where(sequence =>
                sequence.Register is null
                && Fences.Contains(sequence.Row.Name)
                && Fences.Find(sequence.Row.Name).State == FenceState.Fenced
            )
            .ToList();
        if (!sequences.TrueForAll(sequence => sequence.Row.TrySkipIds(release.SkipCount, out _)))
        {
            return CommandStatus.SequenceExhausted;
        }

        sequences.ForEach(sequence => ReleasePlainSequenceFence(sequence, release));
        return CommandStatus.Ok;
    }

    private CommandStatus ReleasePlainSequenceFence(Sequence sequence, ReleaseFenceCommand release)
    {
        if (release.AllowNew)
        {
            return CommandStatus.RegisterNotFound;
        }

        // A repeated release must not skip IDs again. A last ID still counts, because the first may have been too low.
        if (release.LastUsedId == 0 && !Fences.Find(sequence.Row.Name).IsActive)
        {
            return CommandStatus.Ok;
        }

        var row = sequence.Row;
        var succeeded =
            release.LastUsedId > 0
                ? row.TrySkipPastId(release.LastUsedId, out var next)
                : row.TrySkipIds(release.SkipCount, out next);
        if (!succeeded)
        {
            return CommandStatus.SequenceExhausted;
        }

        _contentHash.Replace(ref sequence.Row, next);
        Fences.ReleaseSequence(row.Name);
        return CommandStatus.Ok;
    }

    private CommandStatus ReleaseRegisterFence(Register register, ReleaseFenceCommand release, CommandContext context)
    {
        if (release.LastUsedId > 0)
        {
            // A printed number may consist of digits only.
            return Registers.ResumeAfterLastUsedNumbers(
                register,
                [release.LastUsedId.ToString(CultureInfo.InvariantCulture)],
                context
            );
        }

        if (release.SkipCount > 0)
        {
            return CommandStatus.NumberNotFound; // A register accounts for every number, so it cannot skip any.
        }

        if (release.AllowNew)
        {
            Fences.AllowNewPeriods(release.Name);
        }
        else
        {
            Fences.ReleaseSequence(release.Name);
        }

        return CommandStatus.Ok;
    }

    /// <summary>Releases a name that has no sequence: the backup does not know it, or knows it as removed.</summary>
    private CommandStatus ReleaseMissingSequenceFence(ReleaseFenceCommand release, CommandContext context)
    {
        var name = release.Name;
        if (release.AllowNew || release.SkipCount > 0)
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
            var assumedSettingsBackupMs = Fences.Find(name) is { IsActive: true } fence
                ? Math.Max(fence.BackupTimeMs, 1)
                : 0;
            _contentHash.Replace(
                ref sequence.Row,
                sequence.Row with
                {
                    LastId = release.LastUsedId,
                    RefenceOnRemovalBackupTimeMs = assumedSettingsBackupMs,
                }
            );
        }

        Fences.ReleaseSequence(name);
        return CommandStatus.Ok;
    }
}
