using System.Security.Cryptography;

namespace Ordo.Transfer.Benchmarks;

internal static class FileComparer
{
    /// <summary>Compares two files by their SHA-256 hashes.</summary>
    public static bool HaveSameContent(string firstPath, string secondPath) =>
        File.Exists(secondPath) && ComputeDigest(firstPath).AsSpan().SequenceEqual(ComputeDigest(secondPath));

    private static byte[] ComputeDigest(string path)
    {
        using var file = File.OpenRead(path);
        return SHA256.HashData(file);
    }
}
