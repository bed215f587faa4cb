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
        new("retention-ignores-checkpoint"),
        new("level-raised-before-all-know-it"),
        new("new-directory-reuses-generation"),
        new("corruption-treated-as-torn-tail"),
        new("damaged-directory-emptied-too-early"),
        new("archive-without-the-last-voids"),
        new("period-cache-ignores-format"),
        new("unknown-period-not-fenced"),
    ];

    /// <summary>The patch, a unified diff against the root of the repository.</summary>
    public string PatchPath =>
        Path.Combine(RepositoryPaths.Root, "tools", "Ordo.Simulator", "InjectedBugs", Name + ".patch");
}
