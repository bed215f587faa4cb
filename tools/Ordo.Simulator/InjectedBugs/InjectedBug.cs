using Ordo.TestKit;

namespace Ordo.Simulator;

/// <summary>A deliberate bug that the simulator must detect. Each bug is a patch for Ordo's source code.</summary>
/// <param name="Name">The name of the patch.</param>
/// <param name="FaultThemeName">
/// The name of the set of faults that exposes the bug soonest, or null for any set.
/// </param>
internal sealed record InjectedBug(string Name, string? FaultThemeName = null)
{
    public static IReadOnlyList<InjectedBug> All { get; } =
    [
        new("acknowledge-before-flush"),
        new("vote-not-persisted", "elections"),
        new("leader-counts-itself-before-its-flush"),
        new("old-term-committed-by-counting", "elections"),
        new("dedup-table-missing-from-snapshot"),
        new("read-without-barrier", "stale-leaders"),
        new("recycled-record-accepted"),
        new("forwarded-again-without-origin"),
        new("published-again-after-a-retry"),
        new("client-resends-in-new-session"),
        new("client-regroups-write-in-doubt"),
        new("client-returns-numbers-of-others"),
        new("batch-shares-one-position", "locks"),
        new("trim-drops-retained-segment"),
        new("acknowledgment-undoes-move"),
        new("replay-includes-other-consumers"),
        new("level-raised-before-all-know-it"),
        new("init-commits-with-a-quorum"),
        new("init-accepts-second-proposal"),
        new("init-forgets-contact"),
        new("new-directory-reuses-generation"),
        new("corruption-treated-as-torn-tail"),
        new("damaged-directory-emptied-too-early"),
        new("failed-read-treated-as-absent"),
        new("trim-drops-unexpired-key"),
        new("document-key-expires-before-its-entry"),
        new("period-cache-ignores-date"),
        new("group-repeats-document-number"),
        new("unknown-period-not-suspended"),
        new("new-sequence-not-suspended"),
        new("first-batch-resumes"),
        new("earlier-suspension-forgotten"),
        new("recovery-applies-uncommitted-keys", "stale-leaders"),
        new("audit-record-without-effect"),
        new("user-change-without-audit-record"),
        new("no-expiry-when-idle", "locks"),
        new("lease-timed-by-wall-clock", "locks"),
        new("expiry-ignores-later-renewal", "locks"),
        new("no-full-ttl-after-outage", "locks"),
        new("lease-password-ignored", "locks"),
        new("last-waiter-served-first", "locks"),
        new("release-wakes-all-waiters", "locks"),
        new("lock-granted-to-ended-lease", "locks"),
        new("token-is-not-grant-position", "locks"),
        new("revocation-frees-lock-at-once", "locks"),
        new("restore-keeps-leases", "locks"),
        new("semaphore-limit-exceeded", "locks"),
        new("reservation-ends-with-lease", "locks"),
        new("fencing-token-not-checked", "locks"),
        new("deadline-counted-from-reply", "locks"),
        new("write-applied-after-gap", "locks"),
        new("delayed-resume-takes-lease-back", "locks"),
        new("revocation-deletes-ephemerals", "locks"),
        new("sweep-timed-by-wall-clock", "locks"),
        new("resumed-watch-misses-child-change", "locks"),
    ];

    /// <summary>The patch, a unified diff against the root of the repository.</summary>
    public string PatchPath =>
        Path.Combine(Repository.Root, "tools", "Ordo.Simulator", "InjectedBugs", Name + ".patch");
}
