namespace Ordo.FaultInjector;

/// <summary>A patch that puts a bug into code that the simulator does not run.</summary>
/// <param name="Checker">The checker that must report the bug.</param>
/// <param name="Actions">The actions that expose the bug soonest.</param>
internal sealed record InjectedBug(string Name, string Checker, params string[] Actions)
{
    public static IReadOnlyList<InjectedBug> All { get; } =
    [
        new("revoked-admin-returns-after-restart", "revocation", "isolated-restart"),
        new("restore-reissues-invoice-numbers", "no-duplicate", "restore"),
        new("log-not-flushed", "no-duplicate", "power-loss"),
        new("unknown-outcome-reported-as-unavailable", "no-gap", "one-way-partition", "slow-disk"),
        new("fence-header-ignored", "fencing", "pause"),
        new("zookeeper-sync-does-not-wait", "linearizability", "partition"),
        new("zookeeper-watch-lost-on-reconnect", "watches", "pause"),
    ];

    public string PatchPath =>
        Path.Combine(Repository.Root, "tools", "Ordo.FaultInjector", "InjectedBugs", $"{Name}.patch");
}
