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
    internal void FenceAll(long backupMs)
    {
        var known = new List<(string Name, DateOnly? Period)>();
        foreach (var name in _removed.Names)
        {
            known.Add((name, null));
        }

        foreach (var sequence in _byName.All)
        {
            known.Add((sequence.Row.Name, null));
            foreach (var period in sequence.Register?.Periods ?? [])
            {
                known.Add((sequence.Row.Name, period.Row.Begin));
            }
        }

        Fences.FenceAll(known, backupMs);
    }

    /// <summary>Executes a release that has no printed numbers. A rejected release changes nothing.</summary>
    internal CommandStatus Release(ReleaseCommand release, Moment now)
    {
        if (release.Name.Length == 0)
        {
            return ReleaseAll(release);
        }

        if (release.NeverUsed && HasIssued(release.Name))
        {
            return CommandStatus.Differs;
        }

        var coversOnlyLatestRestore = release is { Above: 0, AllowNew: false, NeverUsed: false };
        if (coversOnlyLatestRestore && Fences.HasInherited(release.Name))
        {
            return CommandStatus.Restored;
        }

        if (IsFenceTableFullFor(release.Name))
        {
            return CommandStatus.SequencesFull;
        }

        return Find(release.Name) switch
        {
            null => ReleaseMissing(release, now),
            { Register: { } register } => ReleaseRegister(register, release, now),
            var sequence => ReleasePlain(sequence, release),
        };
    }

    /// <summary>Whether releasing a name would add an entry to a fence table that has reached its limit.</summary>
    /// <remarks>
    /// While unknown names are fenced, every released name needs an entry, which outlives its sequence. The limit leaves
    /// space for a full backup and as many names again. Allowing new names removes the released entries.
    /// </remarks>
    internal bool IsFenceTableFullFor(string name) =>
        Fences.Find(name).IsActive && !Fences.Contains(name) && Fences.NameCount > 2 * _limits.MaxSequences;

    /// <summary>Whether this state shows that a name has issued a number.</summary>
    private bool HasIssued(string name) =>
        Find(name) switch
        {
            null => _removed.TryFind(name, out var removed) && removed.NextId > 1,
            { Register: { } register } => register.Periods.Any(period => period.Row.Last >= period.Row.Start),
            var sequence => sequence.Row.Last >= sequence.Row.Start,
        };

    private CommandStatus ReleaseAll(ReleaseCommand release)
    {
        if (release.AllowNew)
        {
            Fences.AllowNewNames();
            return CommandStatus.Ok;
        }

        if (release.Advance == 0)
        {
            Fences.ReleaseLatestRestore();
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
        if (!sequences.TrueForAll(sequence => sequence.Row.TryLeaveOut(release.Advance, out _)))
        {
            return CommandStatus.Exhausted;
        }

        sequences.ForEach(sequence => ReleasePlain(sequence, release));
        return CommandStatus.Ok;
    }

    private CommandStatus ReleasePlain(Sequence sequence, ReleaseCommand release)
    {
        if (release.AllowNew)
        {
            return CommandStatus.NoRegister;
        }

        // A repeated release must not skip IDs again. A last ID still counts, because the first may have been too low.
        if (release.Above == 0 && !Fences.Find(sequence.Row.Name).IsActive)
        {
            return CommandStatus.Ok;
        }

        var row = sequence.Row;
        var fits =
            release.Above > 0
                ? row.TryGoAbove(release.Above, out var next)
                : row.TryLeaveOut(release.Advance, out next);
        if (!fits)
        {
            return CommandStatus.Exhausted;
        }

        _content.Replace(ref sequence.Row, next);
        Fences.ReleaseSequence(row.Name);
        return CommandStatus.Ok;
    }

    private CommandStatus ReleaseRegister(Register register, ReleaseCommand release, Moment now)
    {
        if (release.Above > 0)
        {
            // A printed number may consist of digits only.
            return Registers.GoAbove(register, [release.Above.ToString(CultureInfo.InvariantCulture)], now);
        }

        if (release.Advance > 0)
        {
            return CommandStatus.NoNumber; // A register accounts for every number, so it cannot skip any.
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
    private CommandStatus ReleaseMissing(ReleaseCommand release, Moment now)
    {
        var name = release.Name;
        if (release.AllowNew || release.Advance > 0)
        {
            return CommandStatus.NotFound;
        }

        if (release.Above == long.MaxValue)
        {
            return CommandStatus.Exhausted;
        }

        // A removal in the backup stays in force, unless the last ID proves that the sequence was created again.
        // Without a sequence there is nowhere to record the ID, so the name must stay fenced.
        if (release.Above > 0 && _removed.TryFind(name, out var removed) && release.Above < removed.NextId)
        {
            var agreesWithBackup = release.Above == removed.NextId - 1;
            return agreesWithBackup ? CommandStatus.Ok : CommandStatus.NotFound;
        }

        if (release.Above > 0)
        {
            if (CheckQuota(name.Length, now) is not null)
            {
                return CommandStatus.SequencesFull;
            }

            // It gets the settings of a sequence that its first request created.
            var sequence = Create(name, start: 1, step: 1, RequestKey.DefaultRetentionMs, now, out _);
            var assumedAfterMs = Fences.Find(name) is { IsActive: true } fence ? Math.Max(fence.BackupMs, 1) : 0;
            _content.Replace(
                ref sequence.Row,
                sequence.Row with
                {
                    Last = release.Above,
                    AssumedAfterMs = assumedAfterMs,
                }
            );
        }

        Fences.ReleaseSequence(name);
        return CommandStatus.Ok;
    }
}
