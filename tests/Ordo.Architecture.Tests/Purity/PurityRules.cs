namespace Ordo.Architecture.Tests.Purity;

/// <summary>
/// The rules for pure projects, which must not use the disk, the network, threads, clocks or unseeded randomness. The
/// same input then produces the same output in production and in the simulator.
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

    /// <summary>Returns the references that a pure assembly must not have.</summary>
    public static IEnumerable<string> FindViolations(AssemblyExternalReferences references)
    {
        var assemblies = references.AssemblyNames.Where(name =>
            !name.StartsWith("System", StringComparison.Ordinal) && !name.StartsWith("Ordo.", StringComparison.Ordinal)
        );
        var types = references.TypeNames.Where(type =>
            BannedNamespaces.Any(name => IsSameOrNestedName(type, name)) || BannedTypeNames.Contains(type)
        );

        // Ban all members of Environment except CurrentManagedThreadId, which compiler-generated iterators need.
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
