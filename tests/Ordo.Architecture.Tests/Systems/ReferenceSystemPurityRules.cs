using System.Reflection;
using Ordo.Architecture.Tests.Purity;

namespace Ordo.Architecture.Tests.Systems;

/// <summary>
/// A system is one project, and its folder <c>Core</c> is what the simulator runs: that part is held to the rules of
/// a pure project, and knows nothing of the rest of its system.
/// </summary>
internal static class ReferenceSystemPurityRules
{
    private static readonly string[] PureNamespaces = ["Ordo.Primitives", "Ordo.Raft", "Ordo.Systems.Core"];

    /// <summary>
    /// What the types of the namespace <paramref name="coreNamespace"/>, and those below it, take that they must not.
    /// </summary>
    public static IEnumerable<string> FindViolations(Assembly assembly, string coreNamespace)
    {
        var references = ILReferenceScanner.Scan(assembly.GetTypes().Where(type => IsInNamespace(type, coreNamespace)));
        var forbiddenTypes = references.ReferencedTypes.Where(type =>
            IsOrdoType(type)
            && !IsInNamespace(type, coreNamespace)
            && !PureNamespaces.Any(pureNamespace => IsInNamespace(type, pureNamespace))
        );
        return PurityRules
            .FindViolations(references.ReferencedNames)
            .Concat(forbiddenTypes.Select(type => type.FullName!))
            .Distinct();

        // What the compiler writes for itself has no namespace.
        bool IsOrdoType(Type type) =>
            type.Namespace is not null
            && (type.Assembly == assembly || type.Namespace.StartsWith("Ordo.", StringComparison.Ordinal));
    }

    private static bool IsInNamespace(Type type, string namespaceName) =>
        type.Namespace == namespaceName
        || type.Namespace?.StartsWith(namespaceName + '.', StringComparison.Ordinal) == true;
}
