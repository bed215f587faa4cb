namespace Ordo.FaultInjector;

/// <summary>
/// Checks that an acknowledged administrative change has exactly one audit record, and that a rejected one has none.
/// Whatever its outcome, an advance has a record if and only if it took effect.
/// </summary>
internal static class AuditChecker
{
    public static IEnumerable<string> Check(History history) =>
        from listing in history.All<AuditListing>()
        from problem in CheckRecordCounts(history, listing).Concat(CheckEffects(listing))
        select $"At {listing.Start:F3} s, {problem}.";

    private static IEnumerable<string> CheckRecordCounts(History history, AuditListing listing)
    {
        var counts = listing.Records.CountBy(change => change).ToDictionary();
        var restores = history.All<RestoredBackup>().Where(restore => restore.Time < listing.Start).ToList();
        foreach (var attempts in history.All<AdminAttempt>().GroupBy(attempt => attempt.Change))
        {
            var min = attempts.Any(MustBeListed) ? 1 : 0;
            var max = attempts.All(attempt => attempt.Outcome == Outcome.Failed) ? 0 : 1;
            var count = counts.GetValueOrDefault(attempts.Key);
            if (count < min || count > max)
            {
                yield return $"the audit log has {count} records of {string.Join(" and ", attempts)}";
            }
        }

        bool MustBeListed(AdminAttempt attempt) =>
            attempt.Outcome == Outcome.Ok
            && attempt.End <= listing.Start
            && !restores.Exists(restore => restore.BackupStart < attempt.End && attempt.End < restore.Time);
    }

    private static IEnumerable<string> CheckEffects(AuditListing listing)
    {
        var recorded = listing
            .Records.Where(change => change.StartsWith(AuditWorkload.AdvanceAction, StringComparison.Ordinal))
            .ToList();
        var withoutEffect = recorded.Except(listing.Advances).Select(change => $"'{change}' has no effect");
        var withoutRecord = listing.Advances.Except(recorded).Select(change => $"'{change}' has no record");
        return withoutEffect.Concat(withoutRecord);
    }
}
