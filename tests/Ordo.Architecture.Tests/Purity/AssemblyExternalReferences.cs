using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;

namespace Ordo.Architecture.Tests.Purity;

/// <summary>
/// The external references in an assembly's metadata. They include types that appear only in signatures.
/// </summary>
/// <param name="AssemblyNames">Names of the assemblies it references.</param>
/// <param name="TypeNames">Full names of the types it references.</param>
/// <param name="MemberNames">Full names of the members it references.</param>
internal sealed record AssemblyExternalReferences(
    IReadOnlyList<string> AssemblyNames,
    IReadOnlyList<string> TypeNames,
    IReadOnlyList<string> MemberNames
)
{
    /// <summary>Reads the assembly of <paramref name="project"/> from the build output of this test project.</summary>
    public static AssemblyExternalReferences FromProject(string project) =>
        FromFile(Path.Combine(AppContext.BaseDirectory, project + ".dll"));

    /// <summary>Reads the assembly in the file <paramref name="path"/>.</summary>
    public static AssemblyExternalReferences FromFile(string path)
    {
        using var peReader = new PEReader(File.OpenRead(path));
        var metadata = peReader.GetMetadataReader();
        return new AssemblyExternalReferences(
            [
                .. metadata.AssemblyReferences.Select(handle =>
                    metadata.GetString(metadata.GetAssemblyReference(handle).Name)
                ),
            ],
            [.. metadata.TypeReferences.Select(handle => GetFullName(metadata, handle))],
            [
                .. metadata
                    .MemberReferences.Select(handle => GetFullName(metadata, metadata.GetMemberReference(handle)))
                    .OfType<string>(),
            ]
        );
    }

    private static string GetFullName(MetadataReader metadata, TypeReferenceHandle handle)
    {
        var type = metadata.GetTypeReference(handle);
        var name = metadata.GetString(type.Name);
        return type.ResolutionScope.Kind == HandleKind.TypeReference
            ? $"{GetFullName(metadata, (TypeReferenceHandle)type.ResolutionScope)}.{name}"
            : $"{metadata.GetString(type.Namespace)}.{name}";
    }

    private static string? GetFullName(MetadataReader metadata, MemberReference member) =>
        member.Parent.Kind == HandleKind.TypeReference
            ? $"{GetFullName(metadata, (TypeReferenceHandle)member.Parent)}.{metadata.GetString(member.Name)}"
            : null;
}
