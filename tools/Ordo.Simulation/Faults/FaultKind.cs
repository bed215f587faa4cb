namespace Ordo.Simulation;

/// <summary>One kind of fault.</summary>
/// <param name="Name">The name in reports and traces.</param>
/// <param name="Inject">
/// Injects the fault. Returns the action that heals it, or null if the fault does not apply now.
/// </param>
internal sealed record FaultKind(string Name, Func<FaultContext, Action?> Inject)
{
    public static IReadOnlyList<FaultKind> RandomlyScheduledKinds { get; } =
    [.. CrashFaults.Kinds, .. ElectionFaults.Kinds, .. DiskFaults.Kinds, .. NetworkFaults.Kinds, .. ClockFaults.Kinds];

    public static IReadOnlyList<FaultKind> All { get; } = [.. RandomlyScheduledKinds, .. MembershipFaults.Kinds];

    public static FaultKind FromName(string name) => All.Single(kind => kind.Name == name);
}
