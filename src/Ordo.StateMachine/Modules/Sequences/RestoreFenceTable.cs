using System;
using System.Collections.Generic;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Decides which sequences and periods of a restored cluster may issue numbers.</summary>
/// <remarks>
/// <para>A backup knows neither the numbers that were issued after it, nor the sequences and periods that began after
/// it. Fences therefore have three levels, and the most specific entry decides: a period, a sequence name, and the
/// default for all other names. A restore creates an entry for everything that the backup knows. Whatever the backup
/// does not know falls under the next level.</para>
/// <para>A released entry is stored only as an exception to an active fence on the next level. The table is thus empty
/// in a cluster that was never restored, and becomes empty again when everything is released.</para>
/// </remarks>
internal sealed class RestoreFenceTable(IncrementalStateHash contentHash)
{
    private const string DefaultFenceName = "";

    private readonly Dictionary<string, RestoreFence> _fencesBySequenceName = [];
    private readonly Dictionary<string, Dictionary<DateOnly, RestoreFence>> _periodFences = [];
    private RestoreFence? _lastLoadedFence;

    public bool IsEmpty => _fencesBySequenceName.Count == 0 && _periodFences.Count == 0;

    /// <summary>The number of sequence names that have an entry.</summary>
    public int SequenceNameCount => _fencesBySequenceName.Count;

    /// <summary>All entries, in no particular order.</summary>
    public IEnumerable<RestoreFence> AllFences =>
        _fencesBySequenceName.Values.Concat(_periodFences.Values.SelectMany(periods => periods.Values));

    /// <summary>
    /// Returns the entry that decides for a sequence or a period. Without one, the result is released.
    /// </summary>
    public RestoreFence FindEffectiveFence(string name, DateOnly? period = null)
    {
        if (
            period is { } periodStart
            && _periodFences.TryGetValue(name, out var periods)
            && periods.TryGetValue(periodStart, out var periodFence)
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

    /// <summary>Whether a sequence or any of its periods has an inherited fence.</summary>
    public bool HasInheritedFence(string name) =>
        GetPeriodFences(name).Append(FindEffectiveFence(name)).Any(fence => fence.State == RestoreFenceState.Inherited);

    /// <summary>Fences a name until its last number is stated.</summary>
    public void FenceUntilLastNumberIsKnown(string name, long backupTimeMs) =>
        AddOrReplaceFence(new RestoreFence(name, PeriodStartDate: null, RestoreFenceState.Inherited, backupTimeMs));

    /// <summary>Fences everything, as a restore does.</summary>
    /// <param name="knownScopes">The sequence names and periods that the backup knows.</param>
    /// <param name="backupTimeMs">The cluster time of the backup.</param>
    public void FenceAll(IEnumerable<(string Name, DateOnly? Period)> knownScopes, long backupTimeMs)
    {
        // The list is complete before the first change, because each entry depends on the levels above it.
        var fences = knownScopes
            .Concat(AllFences.Select(fence => (Name: fence.SequenceName, Period: fence.PeriodStartDate)))
            .Append((Name: DefaultFenceName, Period: null))
            .Select(scope =>
                FindEffectiveFence(scope.Name, scope.Period) is { IsActive: true } earlier
                    ? new RestoreFence(scope.Name, scope.Period, RestoreFenceState.Inherited, earlier.BackupTimeMs)
                    : new RestoreFence(scope.Name, scope.Period, RestoreFenceState.Fenced, backupTimeMs)
            )
            .ToList();
        fences.ForEach(AddOrReplaceFence);
    }

    /// <summary>Releases one period. The other periods of its register stay as they are.</summary>
    public void ReleasePeriod(string name, DateOnly period)
    {
        if (FindEffectiveFence(name) is { IsActive: true } nameFence)
        {
            // The register is now known to have been in use, so allowing new names must no longer release it.
            AddOrReplaceFence(nameFence with { SequenceName = name });
        }

        ReleaseFence(name, period);
    }

    /// <summary>Releases a sequence and all of its periods.</summary>
    public void ReleaseSequence(string name)
    {
        GetPeriodFences(name).ForEach(Remove);
        ReleaseFence(name, period: null);
    }

    /// <summary>Releases the periods of a register that have no entry.</summary>
    public void AllowNewPeriods(string name)
    {
        ReleaseFence(name, period: null);
        RemoveRedundantReleasedFences(GetPeriodFences(name));
    }

    /// <summary>Releases the names that have no entry.</summary>
    public void AllowNewSequenceNames()
    {
        ReleaseFence(DefaultFenceName, period: null);
        RemoveRedundantReleasedFences([.. AllFences]);
    }

    /// <summary>Releases everything that the latest restore fenced. Inherited fences stay.</summary>
    public void ReleaseFencesOfLatestRestore()
    {
        foreach (var fence in AllFences.Where(fence => fence.State == RestoreFenceState.Fenced).ToList())
        {
            AddOrReplaceFence(fence with { State = RestoreFenceState.Released, BackupTimeMs = 0 });
        }

        RemoveRedundantReleasedFences([.. AllFences]);
    }

    /// <summary>Keeps a name fenced when its sequence is removed while any part of it is fenced.</summary>
    /// <remarks>The entries of its periods are dropped, because the name may return with another period rule.</remarks>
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

    private void ReleaseFence(string name, DateOnly? period)
    {
        var released = new RestoreFence(name, period, RestoreFenceState.Released, BackupTimeMs: 0);
        AddOrReplaceFence(released);
        RemoveRedundantReleasedFences([released]);
    }

    /// <summary>Removes released entries whose next level is released, too. No decision changes.</summary>
    private void RemoveRedundantReleasedFences(List<RestoreFence> candidates)
    {
        foreach (var fence in candidates)
        {
            var nextLevel = FindEffectiveFence(fence.PeriodStartDate is null ? DefaultFenceName : fence.SequenceName);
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
        if (fence.PeriodStartDate is not { } periodStart)
        {
            _fencesBySequenceName.Add(fence.SequenceName, fence);
            return;
        }

        if (!_periodFences.TryGetValue(fence.SequenceName, out var periods))
        {
            _periodFences[fence.SequenceName] = periods = [];
        }

        periods.Add(periodStart, fence);
    }

    /// <summary>Removes the entry with the name and period of <paramref name="scope"/>, if there is one.</summary>
    private void Remove(RestoreFence scope)
    {
        if (scope.PeriodStartDate is not { } periodStart)
        {
            if (_fencesBySequenceName.Remove(scope.SequenceName, out var removed))
            {
                contentHash.Remove(removed);
            }
        }
        else if (
            _periodFences.TryGetValue(scope.SequenceName, out var periods)
            && periods.Remove(periodStart, out var removed)
        )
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
