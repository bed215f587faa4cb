using System.IO.Hashing;

namespace Ordo.Storage;

/// <summary>Computes the <see cref="SnapshotFile.Checksum"/> of content that is not in a snapshot directory.</summary>
public static class SnapshotChecksum
{
    public static UInt128 Compute(IEnumerable<ReadOnlyMemory<byte>> content)
    {
        var hash = new XxHash128();
        foreach (var chunk in content)
        {
            hash.Append(chunk.Span);
        }

        return hash.GetCurrentHashAsUInt128();
    }
}
