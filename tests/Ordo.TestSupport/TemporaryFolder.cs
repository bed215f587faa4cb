namespace Ordo.TestSupport;

/// <summary>A folder of its own for a test, removed with everything in it.</summary>
public sealed class TemporaryFolder : IDisposable
{
    /// <summary>Where it is.</summary>
    public string Path { get; } = Directory.CreateTempSubdirectory("ordo-test-").FullName;

    /// <summary>The names of everything in it.</summary>
    public IReadOnlyList<string> FileAndFolderNames =>
        [
            .. Directory
                .EnumerateFileSystemEntries(Path)
                .Select(path => System.IO.Path.GetFileName(path))
                .Order(StringComparer.Ordinal),
        ];

    /// <summary>The path of what has a name in it, or is to have.</summary>
    public string this[string name] => System.IO.Path.Combine(Path, name);

    /// <inheritdoc/>
    public void Dispose() => Directory.Delete(Path, recursive: true);
}
