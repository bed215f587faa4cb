namespace Ordo.TestSupport;

/// <summary>A temporary directory that is deleted with its contents on disposal.</summary>
public sealed class TemporaryFolder : IDisposable
{
    public string Path { get; } = Directory.CreateTempSubdirectory("ordo-test-").FullName;

    /// <summary>The sorted names of the directory's entries.</summary>
    public IReadOnlyList<string> FileAndFolderNames =>
        [
            .. Directory
                .EnumerateFileSystemEntries(Path)
                .Select(path => System.IO.Path.GetFileName(path))
                .Order(StringComparer.Ordinal),
        ];

    /// <summary>The full path of an entry, which does not need to exist.</summary>
    public string this[string name] => System.IO.Path.Combine(Path, name);

    /// <inheritdoc/>
    public void Dispose() => Directory.Delete(Path, recursive: true);
}
