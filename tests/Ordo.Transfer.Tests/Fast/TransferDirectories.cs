using System.Security.Cryptography;

namespace Ordo.Transfer.Tests.Fast;

/// <summary>
/// Two directories of a test, one to send from and one to receive into, removed with everything in them.
/// </summary>
internal sealed class TransferDirectories : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("ordo-transfer-").FullName;

    public TransferDirectories()
    {
        Directory.CreateDirectory(Source);
        Directory.CreateDirectory(Destination);
    }

    public string Source => Path.Combine(_root, "here");

    public string Destination => Path.Combine(_root, "there");

    /// <summary>Writes a file of random bytes to send.</summary>
    public string CreateRandomFile(string name, int size)
    {
        var path = Path.Combine(Source, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllBytes(path, RandomNumberGenerator.GetBytes(size));
        return path;
    }

    public string GetDestinationPath(string name) => Path.Combine(Destination, name);

    public void AssertSameContent(string sourceName, string destinationName) =>
        Assert.Equal(
            ComputeDigest(Path.Combine(Source, sourceName)),
            ComputeDigest(GetDestinationPath(destinationName))
        );

    private static byte[] ComputeDigest(string path)
    {
        using var file = File.OpenRead(path);
        return SHA256.HashData(file);
    }

    public void Dispose() => Directory.Delete(_root, recursive: true);
}
