namespace Ordo.TestKit;

/// <summary>A temporary directory that is deleted with its contents on disposal.</summary>
public sealed class TemporaryFolder : IDisposable
{
    private const string Prefix = "ordo-test-";

    public TemporaryFolder() => Path = Directory.CreateTempSubdirectory(Prefix).FullName;

    /// <summary>Creates the directory in <paramref name="parent"/>, for data that must be on a certain disk.</summary>
    public TemporaryFolder(string parent) =>
        Path = Directory.CreateDirectory(System.IO.Path.Combine(parent, $"{Prefix}{Guid.NewGuid():N}")).FullName;

    public string Path { get; }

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
