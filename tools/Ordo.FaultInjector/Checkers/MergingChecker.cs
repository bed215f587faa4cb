namespace Ordo.FaultInjector;

/// <summary>Checks that each client has merged each kind of call. Otherwise, the run has not tested that.</summary>
internal static class MergingChecker
{
    public static IEnumerable<string> Check(History history)
    {
        // An older member can lack the route for groups. A client then sends those calls singly for minutes.
        var hadOlderMembers = history.All<TimelineEvent>().Any(entry => entry.Kind == Maintenance.UpgradeEvent);
        return from burst in history.All<Burst>()
            where !hadOlderMembers || burst.Kind is BurstKind.PlainIds or BurstKind.Messages
            group burst by (burst.Client, burst.Kind) into bursts
            where !bursts.Any(burst => burst.WasMerged)
            select $"None of {bursts.Count()} bursts of one client and kind was merged. The last was {bursts.Last()}.";
    }
}
