using System.Security.Cryptography;

namespace Ordo.Transfer.Tests.Fast;

/// <summary>Temporary source and destination directories, which are deleted on disposal.</summary>
internal sealed class TransferDirectories : IDisposable
{
    private readonly string _rootPath = Directory.CreateTempSubdirectory("ordo-transfer-").FullName;

    public TransferDirectories()
    {
        Directory.CreateDirectory(SourceDirectoryPath);
        Directory.CreateDirectory(DestinationDirectoryPath);
    }

    public string SourceDirectoryPath => Path.Combine(_rootPath, "here");

    public string DestinationDirectoryPath => Path.Combine(_rootPath, "there");

    /// <summary>Writes a file of random bytes to send.</summary>
    public string CreateRandomSourceFile(string name, int size)
    {
        var path = Path.Combine(SourceDirectoryPath, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllBytes(path, RandomNumberGenerator.GetBytes(size));
        return path;
    }

    public string GetDestinationPath(string name) => Path.Combine(DestinationDirectoryPath, name);

    public void AssertSameContent(string sourceName, string destinationName) =>
        Assert.Equal(
            ComputeDigest(Path.Combine(SourceDirectoryPath, sourceName)),
            ComputeDigest(GetDestinationPath(destinationName))
        );

    private static byte[] ComputeDigest(string path)
    {
        using var file = File.OpenRead(path);
        return SHA256.HashData(file);
    }

    public void Dispose() => Directory.Delete(_rootPath, recursive: true);
}
