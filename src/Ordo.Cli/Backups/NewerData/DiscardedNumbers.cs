using Ordo.Client;
using Ordo.StateMachine;

namespace Ordo.Cli.Backups;

/// <summary>
/// Finds the voids, last numbers and trimmed periods that a deletion, purge or trim has removed from an old cluster.
/// Its audit log still has them.
/// </summary>
/// <remarks>
/// After a purge, a name can belong to another sequence with the same numbers. A resume continues the sequence that the
/// backup has, or else the last one, so only the records of that sequence count.
/// </remarks>
internal static class DiscardedNumbers
{
    private const string CreateAction = "sequence.create";
    private const string VoidAction = "number.void";
    private const string CloseAction = "sequence.close";
    private const string TrimAction = "sequence.trim";

    public static bool IsNeeded(AuditRecord record) =>
        record.Action is CreateAction or VoidAction or CloseAction or TrimAction or "sequence.advance"
        || IsDeletion(record);

    /// <summary>Returns what a newer state has discarded since the source of a restore.</summary>
    public static IEnumerable<ExportedSequence> Find(OtherState other, OrdoState source)
    {
        var known = StoredAuditLog.Read(source).Select(record => (record.Offset, record.TimeMs)).ToHashSet();
        var byIsKnown = other.Records.ToLookup(record => known.Contains((record.Offset, record.TimeMs)));

        // A trim after the backup can remove periods that were closed before it.
        var earlierClosings = byIsKnown[true]
            .GroupBy(record => record.Name)
            .SelectMany(group => SplitBySequence(group)[^1])
            .Where(record => record.Action == CloseAction && !IsPermanentClosing(record));
        return Find(earlierClosings.Concat(byIsKnown[false]), other.Sequences, isInBackup: name =>
            source.Sequences.TryGet(name, out _)
        );
    }

    /// <param name="records">The needed records, oldest first.</param>
    /// <param name="sequences">What is exported without the audit log.</param>
    /// <param name="isInBackup">Whether the backup is known to have a sequence that is older than all records.</param>
    public static IEnumerable<ExportedSequence> Find(
        IEnumerable<AuditRecord> records,
        IEnumerable<ExportedSequence> sequences,
        Func<string, bool> isInBackup
    )
    {
        var exported = sequences.ToDictionary(sequence => sequence.Name);
        foreach (var group in records.GroupBy(record => record.Name))
        {
            var histories = SplitBySequence(group);
            var history = isInBackup(group.Key) ? histories[0] : histories[^1];
            var current = exported.GetValueOrDefault(group.Key);
            if (!history.Exists(IsDeletion))
            {
                var listed = (current?.Voids ?? []).Select(entry => entry.Number).ToHashSet();
                var trimmed = GetVoids(history).FindAll(entry => !listed.Contains(entry.Number));
                if (trimmed.Count > 0)
                {
                    yield return new ExportedSequence(group.Key, Voids: trimmed);
                }
            }
            else if (isInBackup(group.Key) || current is null)
            {
                var lastNumbers = history.Select(record => record.FindDetail(IsDeletion(record) ? "last" : "through"));
                var trimmedThrough = FindLastTrimmed(history);
                var closedThrough = history.Where(IsPermanentClosing).Select(GetPeriod).Max(StringComparer.Ordinal);
                var hasSuccessor = current is not null || history != histories[^1];
                yield return new ExportedSequence(
                    group.Key,
                    LastNumbers: [.. lastNumbers.OfType<string>()],
                    Voids: GetVoids(history),
                    Deleted: true,
                    TrimmedThrough: trimmedThrough,
                    PermanentlyClosedThrough: closedThrough,
                    NameReused: hasSuccessor && (trimmedThrough ?? closedThrough) is not null ? true : null
                );
            }
        }
    }

    /// <summary>Returns the last period that a trim can have removed, or null.</summary>
    /// <remarks>
    /// A trim can be given any later period, but it removes only those that are closed by then. If the audit log no
    /// longer has a closing, only the given period is known. The names of periods sort by date.
    /// </remarks>
    private static string? FindLastTrimmed(List<AuditRecord> history)
    {
        string? lastClosed = null;
        List<string?> trimmed = [];
        foreach (var record in history)
        {
            string?[] periods = [lastClosed, GetPeriod(record)];
            if (record.Action == CloseAction)
            {
                lastClosed = periods.Max(StringComparer.Ordinal);
            }
            else if (record.Action == TrimAction)
            {
                trimmed.Add(periods.OfType<string>().Min(StringComparer.Ordinal));
            }
        }

        return trimmed.Max(StringComparer.Ordinal);
    }

    /// <summary>The first list is for the sequence that existed before the records. It can be empty.</summary>
    private static List<List<AuditRecord>> SplitBySequence(IEnumerable<AuditRecord> records)
    {
        List<List<AuditRecord>> histories =
        [
            [],
        ];
        foreach (var record in records)
        {
            // A request for IDs creates its sequence without a record. A purge without numbers may only remove the
            // name of a sequence that was deleted before.
            var followsDeletion = histories[^1] is [.., var previous] && IsDeletion(previous);
            var isEmptyDeletion = IsDeletion(record) && record.FindDetail("last") is null;
            if (record.Action == CreateAction || (followsDeletion && !isEmptyDeletion))
            {
                histories.Add([]);
            }

            histories[^1].Add(record);
        }

        return histories;
    }

    private static List<ExportedVoid> GetVoids(List<AuditRecord> history)
    {
        DateTimeOffset? createdAt = history is [{ Action: CreateAction } creation, ..]
            ? DateTimeOffset.FromUnixTimeMilliseconds(creation.TimeMs)
            : null;
        var voids =
            from record in history
            let number = record.FindDetail("number")
            where record.Action == VoidAction && number is not null
            select new ExportedVoid(number, record.FindDetail("reason") ?? "", IssuedAfter: createdAt);
        return [.. voids];
    }

    private static bool IsDeletion(AuditRecord record) => record.Action is "sequence.delete" or "sequence.purge";

    /// <remarks>A permanent closing stands for a trim in the cluster before a restore.</remarks>
    private static bool IsPermanentClosing(AuditRecord record) =>
        record.Action == CloseAction && record.FindDetail("permanent") == "true";

    private static string? GetPeriod(AuditRecord record) =>
        record.FindDetail("throughPeriod") ?? record.FindDetail("period");
}
