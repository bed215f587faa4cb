using System;
using System.Collections.Generic;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Decides which sequences and periods of a restored cluster may issue numbers.</summary>
/// <remarks>
/// <para>
/// A backup lacks the numbers, sequences and periods that were created after it, so a restore blocks all issuing of
/// numbers. A block is called a fence, and removing it is called a release. Fences have three levels: a period, a
/// sequence name, and the default for all other names. The most specific entry applies. A restore creates an entry for
/// every sequence and period in the backup. Each series of a period has its own entry, so a series that is missing from
/// the backup falls under the fence of the sequence name.
/// </para>
/// <para>
/// A release normally deletes the entry. If a more general fence is still active, the entry is instead kept and marked
/// as released, so that it overrides that fence. The table is empty in a cluster that was never restored, and becomes
/// empty again when all fences are released.
/// </para>
/// </remarks>
internal sealed class RestoreFenceTable(IncrementalStateHash contentHash)
{
    private const string DefaultFenceName = "";

    private readonly Dictionary<string, RestoreFence> _fencesBySequenceName = [];
    private readonly Dictionary<string, Dictionary<PeriodKey, RestoreFence>> _periodFences = [];
    private RestoreFence? _lastLoadedFence;

    public bool IsEmpty => _fencesBySequenceName.Count == 0 && _periodFences.Count == 0;

    /// <summary>The number of sequence names that have an entry.</summary>
    public int SequenceNameCount => _fencesBySequenceName.Count;

    /// <summary>All entries, in no particular order.</summary>
    public IEnumerable<RestoreFence> AllFences =>
        _fencesBySequenceName.Values.Concat(_periodFences.Values.SelectMany(periods => periods.Values));

    /// <summary>
    /// Returns the entry that decides whether a sequence or period is blocked. Looks for the period's entry, then the
    /// sequence's entry, and then the default entry. If none exists, the result allows issuing numbers.
    /// </summary>
    public RestoreFence FindEffectiveFence(string name, PeriodKey? period = null)
    {
        if (
            period is { } key
            && _periodFences.TryGetValue(name, out var periods)
            && periods.TryGetValue(key, out var periodFence)
        )
        {
            return periodFence;
        }

        return _fencesBySequenceName.TryGetValue(name, out var fence)
            ? fence
            : _fencesBySequenceName.GetValueOrDefault(DefaultFenceName);
    }

    /// <summary>Whether a name has an entry of its own.</summary>
    public bool ContainsSequenceName(string name) => _fencesBySequenceName.ContainsKey(name);

    /// <summary>
    /// Returns whether an operator must state the last used number to unblock this sequence or one of its periods.
    /// </summary>
    public bool HasInheritedFence(string name) =>
        GetPeriodFences(name).Append(FindEffectiveFence(name)).Any(fence => fence.State == RestoreFenceState.Inherited);

    /// <summary>Blocks a sequence name from issuing numbers until an operator states its last used number.</summary>
    public void FenceUntilLastNumberIsKnown(string name, long backupTimeMs) =>
        AddOrReplaceFence(new RestoreFence(name, PeriodStartDate: null, RestoreFenceState.Inherited, backupTimeMs));

    /// <summary>Blocks all sequences and periods from issuing numbers, as is required after a restore.</summary>
    /// <param name="knownScopes">The sequence names and periods that the backup contains.</param>
    /// <param name="backupTimeMs">The cluster time of the backup.</param>
    public void FenceAll(IEnumerable<(string Name, PeriodKey? Period)> knownScopes, long backupTimeMs)
    {
        // Compute all new entries before storing any of them. The entry of a period or sequence depends on the previous
        // state of the more general entries.
        var fences = knownScopes
            .Concat(AllFences.Select(fence => (Name: fence.SequenceName, Period: fence.Period)))
            .Append((Name: DefaultFenceName, Period: null))
            .Select(scope =>
                FindEffectiveFence(scope.Name, scope.Period) is { IsActive: true } earlier
                    ? RestoreFence.Create(scope.Name, scope.Period, RestoreFenceState.Inherited, earlier.BackupTimeMs)
                    : RestoreFence.Create(scope.Name, scope.Period, RestoreFenceState.Fenced, backupTimeMs)
            )
            .ToList();
        fences.ForEach(AddOrReplaceFence);
    }

    /// <summary>Lets one period issue numbers again. The other periods of its register are not affected.</summary>
    public void ReleasePeriod(string name, PeriodKey period)
    {
        if (FindEffectiveFence(name) is { IsActive: true } nameFence)
        {
            // This sequence was in use before the restore, so it may have issued numbers in other periods too. Block
            // the sequence by its name. Its other periods then stay blocked even if an operator unblocks all names that
            // are missing from the backup.
            AddOrReplaceFence(nameFence with { SequenceName = name });
        }

        ReleaseFence(name, period);
    }

    /// <summary>Lets a sequence and all of its periods issue numbers again.</summary>
    public void ReleaseSequence(string name)
    {
        GetPeriodFences(name).ForEach(Remove);
        ReleaseFence(name, period: null);
    }

    /// <summary>Lets a register issue numbers in new periods, which are those without an entry in this table.</summary>
    public void AllowNewPeriods(string name)
    {
        ReleaseFence(name, period: null);
        RemoveRedundantReleasedFences(GetPeriodFences(name));
    }

    /// <summary>Lets new sequences issue numbers. A sequence is new if its name has no entry in this table.</summary>
    public void AllowNewSequenceNames()
    {
        ReleaseFence(DefaultFenceName, period: null);
        RemoveRedundantReleasedFences([.. AllFences]);
    }

    /// <summary>
    /// Unblocks everything that the latest restore blocked. Entries in the state
    /// <see cref="RestoreFenceState.Inherited"/> stay blocked, because an operator must first state their last used
    /// number.
    /// </summary>
    public void ReleaseFencesOfLatestRestore()
    {
        foreach (var fence in AllFences.Where(fence => fence.State == RestoreFenceState.Fenced).ToList())
        {
            AddOrReplaceFence(fence with { State = RestoreFenceState.Released, BackupTimeMs = 0 });
        }

        RemoveRedundantReleasedFences([.. AllFences]);
    }

    /// <summary>
    /// Keeps the name of a removed sequence blocked if the sequence or any of its periods was blocked. This prevents a
    /// new sequence with the same name from issuing duplicate numbers.
    /// </summary>
    /// <remarks>
    /// The entries for individual periods are removed, because the sequence may be recreated with different periods,
    /// such as months instead of years.
    /// </remarks>
    public void OnSequenceRemoved(string name)
    {
        var periods = GetPeriodFences(name);
        if (periods.Count == 0)
        {
            return;
        }

        var active = periods.Append(FindEffectiveFence(name)).Where(fence => fence.IsActive).ToList();
        periods.ForEach(Remove);
        if (active.Count > 0)
        {
            AddOrReplaceFence(
                new RestoreFence(
                    name,
                    PeriodStartDate: null,
                    active.Max(fence => fence.State),
                    active.Min(fence => fence.BackupTimeMs)
                )
            );
        }
    }

    public ISnapshotPart CaptureSnapshot() => new RestoreFencesSnapshotPart([.. AllFences]);

    /// <summary>Loads an entry from a snapshot. Returns false if it is malformed or out of order.</summary>
    public bool TryLoadSnapshotRecord(ref ByteReader fields)
    {
        var fence = RestoreFence.Read(ref fields);
        if (fields.HasFailed || (_lastLoadedFence is { } last && RestoreFence.Compare(last, fence) >= 0))
        {
            return false;
        }

        _lastLoadedFence = fence;
        AddOrReplaceFence(fence);
        return true;
    }

    private List<RestoreFence> GetPeriodFences(string name) =>
        _periodFences.TryGetValue(name, out var periods) ? [.. periods.Values] : [];

    private void ReleaseFence(string name, PeriodKey? period)
    {
        var released = RestoreFence.Create(name, period, RestoreFenceState.Released, backupTimeMs: 0);
        AddOrReplaceFence(released);
        RemoveRedundantReleasedFences([released]);
    }

    /// <summary>
    /// Removes the entries that are marked as released and are no longer needed. Such an entry only makes an exception
    /// to a wider block. For example, it unblocks one period of a blocked sequence.
    /// </summary>
    private void RemoveRedundantReleasedFences(List<RestoreFence> candidates)
    {
        foreach (var fence in candidates)
        {
            var nextLevel = FindEffectiveFence(fence.Period is null ? DefaultFenceName : fence.SequenceName);
            if (!fence.IsActive && !nextLevel.IsActive)
            {
                Remove(fence);
            }
        }
    }

    private void AddOrReplaceFence(RestoreFence fence)
    {
        Remove(fence);
        contentHash.Add(fence);
        if (fence.Period is not { } key)
        {
            _fencesBySequenceName.Add(fence.SequenceName, fence);
            return;
        }

        if (!_periodFences.TryGetValue(fence.SequenceName, out var periods))
        {
            _periodFences[fence.SequenceName] = periods = [];
        }

        periods.Add(key, fence);
    }

    /// <summary>Removes the entry with the name and period of <paramref name="scope"/>, if there is one.</summary>
    private void Remove(RestoreFence scope)
    {
        if (scope.Period is not { } key)
        {
            if (_fencesBySequenceName.Remove(scope.SequenceName, out var removed))
            {
                contentHash.Remove(removed);
            }
        }
        else if (_periodFences.TryGetValue(scope.SequenceName, out var periods) && periods.Remove(key, out var removed))
        {
            contentHash.Remove(removed);
            if (periods.Count == 0)
            {
                _periodFences.Remove(scope.SequenceName);
            }
        }
    }

    private sealed class RestoreFencesSnapshotPart(RestoreFence[] fences) : ISnapshotPart
    {
        public void WriteTo(StateSnapshotWriter writer)
        {
            Array.Sort(fences, RestoreFence.Compare);
            foreach (var fence in fences)
            {
                writer.WriteRecord(fence);
            }
        }
    }
}
