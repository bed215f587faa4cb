using System.Security.Cryptography;

namespace Ordo.Transfer.Benchmarks;

/// <summary>Whether two files have the same content.</summary>
internal static class FileComparer
{
    /// <summary>Compares them by their SHA-256.</summary>
    public static bool HaveSameContent(string firstPath, string secondPath) =>
        File.Exists(secondPath) && ComputeDigest(firstPath).AsSpan().SequenceEqual(ComputeDigest(secondPath));

    private static byte[] ComputeDigest(string path)
    {
        using var file = File.OpenRead(path);
        return SHA256.HashData(file);
    }
}
