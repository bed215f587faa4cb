namespace Ordo.Storage.Tests;

/// <summary>A temporary directory on the real disk that is deleted on disposal.</summary>
internal sealed class TempDirectory : IDisposable
{
    public string Path { get; } = Directory.CreateTempSubdirectory("ordo-storage-").FullName;

    public void Dispose() => Directory.Delete(Path, recursive: true);
}
