using Ordo.Systems.Shared;

namespace Ordo.Systems.FileSystem;

/// <summary>Defines <c>ordo systems files</c>.</summary>
internal static class FileSystemDefinition
{
    public static ReferenceSystem Create() =>
        new(
            "files",
            Document: 3,
            "A replicated file system with a bully election and Zab.",
            () => [FilesCommands.CreateUp(), FilesCommands.CreateServer(), FilesCommands.CreateClient()],
            demo => new FileSystemDemo(demo).RunAsync()
        );
}
