using System.Reflection;
using Ordo.Architecture.Tests.Purity;

namespace Ordo.Architecture.Tests.Systems;

/// <summary>
/// The rules for the <c>Core</c> folder of a reference system. The simulator runs the code in this folder. The code
/// must therefore follow <see cref="PurityRules"/>, and must not reference the rest of its system.
/// </summary>
internal static class ReferenceSystemPurityRules
{
    private static readonly string[] PureNamespaces = ["Ordo.Primitives", "Ordo.Systems.Shared.Core"];

    /// <summary>
    /// Returns the forbidden references in <paramref name="coreNamespace"/> and its child namespaces.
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

        // The null check skips compiler-generated helper types, which have no namespace.
        bool IsOrdoType(Type type) =>
            type.Namespace is not null
            && (type.Assembly == assembly || type.Namespace.StartsWith("Ordo.", StringComparison.Ordinal));
    }

    private static bool IsInNamespace(Type type, string namespaceName) =>
        type.Namespace == namespaceName
        || type.Namespace?.StartsWith(namespaceName + '.', StringComparison.Ordinal) == true;
}
