namespace Ordo.Simulation;

/// <summary>One kind of fault.</summary>
/// <param name="Name">What it is called in totals and traces.</param>
/// <param name="Inject">Brings it on; gives what ends it, or null when it makes no sense at the moment.</param>
internal sealed record FaultKind(string Name, Func<FaultContext, Action?> Inject)
{
    /// <summary>Those that are drawn at any time.</summary>
    public static IReadOnlyList<FaultKind> RandomlyScheduledKinds { get; } =
    [.. CrashFaults.Kinds, .. ElectionFaults.Kinds, .. DiskFaults.Kinds, .. NetworkFaults.Kinds, .. ClockFaults.Kinds];

    /// <summary>Every kind there is.</summary>
    public static IReadOnlyList<FaultKind> All { get; } = [.. RandomlyScheduledKinds, .. MembershipFaults.Kinds];

    /// <summary>The kind of a name.</summary>
    public static FaultKind FromName(string name) => All.Single(kind => kind.Name == name);
}
