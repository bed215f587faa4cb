using System.Globalization;
using Ordo.StateMachine;

namespace Ordo.Cli.Backups;

/// <summary>What is needed to tell whether one state has numbers that another lacks.</summary>
/// <param name="Time">When the backup was taken, or else when the state last changed.</param>
/// <param name="Restores">The restores that have led to the state, oldest first.</param>
/// <param name="LastIds">The last ID of each counter that has issued one, even in a deleted sequence.</param>
/// <param name="TrimmedThrough">For each sequence that has one, the last period that is closed permanently.</param>
/// <param name="Names">The names of the sequences, including the deleted ones.</param>
/// <param name="MayHaveIssued">False if every sequence with numbers is still suspended.</param>
internal sealed record StateSummary(
    Guid ClusterId,
    ulong Position,
    DateTimeOffset Time,
    IReadOnlyList<StateSummary.Restore> Restores,
    IReadOnlyDictionary<(string Name, string Period, string Series), long> LastIds,
    IReadOnlyDictionary<string, string> TrimmedThrough,
    IReadOnlySet<string> Names,
    bool AreNewNamesSuspended,
    bool MayHaveIssued
)
{
    public static StateSummary Of(RestoreSource source)
    {
        var state = source.State;
        var sequences = state.Sequences.EnumerateAfter("").ToList();
        var deletedNames = state.Sequences.EnumerateDeletedNames().ToList();
        Dictionary<(string Name, string Period, string Series), long> lastIds = [];
        Dictionary<string, string> trimmedThrough = [];
        foreach (var sequence in sequences)
        {
            if (state.Registers.DescribeRegister(sequence.Name)?.PermanentlyClosedThrough is { } period)
            {
                trimmedThrough[sequence.Name] = period;
            }

            if (state.Registers.Summarize(sequence.Name) is null && sequence.LastId >= sequence.StartId)
            {
                lastIds[(sequence.Name, "", "")] = sequence.LastId;
            }

            foreach (
                var counter in state
                    .Registers.EnumerateCounters(sequence.Name)
                    .Where(row => row.LastFormattedNumber is not null)
            )
            {
                lastIds[(sequence.Name, counter.Name, counter.Series)] = counter.LastIssuedId;
            }
        }

        var usedNames = lastIds.Keys.Select(key => key.Name).Concat(trimmedThrough.Keys).ToHashSet();
        foreach (var name in deletedNames)
        {
            if (state.Sequences.FindLastIdOfDeleted(name) is { } lastId)
            {
                lastIds[(name, "", "")] = lastId;
            }
        }

        var restores = StoredAuditLog.Read(state, "cluster.restore").Select(ToRestore).ToList();
        var lastChange = restores
            .Select(restore => restore.Time)
            .Append(DateTimeOffset.FromUnixTimeMilliseconds(state.ClusterTimeMs))
            .Max();
        return new StateSummary(
            source.ClusterId,
            state.Position,
            source.Backup?.Time ?? lastChange,
            restores,
            lastIds,
            trimmedThrough,
            sequences.Select(sequence => sequence.Name).Concat(deletedNames).ToHashSet(),
            state.Sequences.AreNewNamesSuspended,
            MayHaveIssued: sequences.Exists(sequence => !sequence.IsSuspended && usedNames.Contains(sequence.Name))
                || (!state.Sequences.AreNewNamesSuspended && HasDeletedAny())
        );

        bool HasDeletedAny() => deletedNames.Count > 0 || StoredAuditLog.Read(state, "sequence.purge").Any();
    }

    /// <summary>Returns the sequences that have a counter which is lower in another state, or missing there.</summary>
    /// <remarks>A dropped counter counts as the highest, because its value is unknown and it issues no more.</remarks>
    public HashSet<string> FindNamesAheadOf(StateSummary other) =>
        [
            .. LastIds
                .Where(pair => pair.Value > other.LastIds.GetValueOrDefault(pair.Key, -1))
                .Where(pair => !other.HasDropped(pair.Key.Name, pair.Key.Period))
                .Select(pair => pair.Key.Name),
            .. TrimmedThrough.Where(pair => !other.HasDropped(pair.Key, pair.Value)).Select(pair => pair.Key),
        ];

    private bool HasDropped(string name, string period) =>
        period.Length > 0 && TrimmedThrough.TryGetValue(name, out var last) && string.CompareOrdinal(period, last) <= 0;

    private static Restore ToRestore(AuditRecord record)
    {
        var text = record.FindDetail("backupTime");
        return new Restore(
            DateTimeOffset.FromUnixTimeMilliseconds(record.TimeMs),
            DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, out var backupTime) ? backupTime : null
        );
    }

    /// <param name="BackupTime">The time of the state that was restored, or null if it is not recorded.</param>
    internal sealed record Restore(DateTimeOffset Time, DateTimeOffset? BackupTime);
}
