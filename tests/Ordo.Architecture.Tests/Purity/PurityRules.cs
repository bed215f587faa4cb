namespace Ordo.Architecture.Tests.Purity;

/// <summary>
/// A pure project computes: messages and instants in, effects out. It has no way to reach a disk, a network, a thread,
/// a clock or chance, so that the same input gives the same output, in the product and in the simulator.
/// </summary>
internal static class PurityRules
{
    private static readonly string[] BannedNamespaces =
    [
        "System.IO",
        "System.Net",
        "System.Threading",
        "System.Timers",
        "System.Diagnostics.Process",
        "System.Runtime.InteropServices.Marshal",
        "Microsoft",
    ];

    private static readonly string[] BannedTypeNames =
    [
        "System.Console",
        "System.DateTime",
        "System.DateTimeOffset",
        "System.HashCode",
        "System.Random",
        "System.TimeProvider",
        "System.Diagnostics.Stopwatch",
        "System.Security.Cryptography.RandomNumberGenerator",
        "System.Runtime.CompilerServices.AsyncTaskMethodBuilder",
        "System.Runtime.CompilerServices.IAsyncStateMachine",
    ];

    /// <summary>What an assembly takes that a pure one must not; nothing when it is pure.</summary>
    public static IEnumerable<string> FindViolations(AssemblyExternalReferences references)
    {
        var assemblies = references.AssemblyNames.Where(name =>
            !name.StartsWith("System", StringComparison.Ordinal) && !name.StartsWith("Ordo.", StringComparison.Ordinal)
        );
        var types = references.TypeNames.Where(type =>
            BannedNamespaces.Any(name => IsSameOrNestedName(type, name)) || BannedTypeNames.Contains(type)
        );

        // The compiler writes the current thread's number into each iterator; everything else of Environment is
        // configuration.
        var members = references.MemberNames.Where(member =>
            (
                IsSameOrNestedName(member, "System.Environment")
                && member != "System.Environment.get_CurrentManagedThreadId"
            )
            || member == "System.Guid.NewGuid"
        );
        return assemblies.Concat(types).Concat(members);
    }

    private static bool IsSameOrNestedName(string name, string parent) =>
        name.StartsWith(parent, StringComparison.Ordinal)
        && (name.Length == parent.Length || name[parent.Length] == '.');
}
