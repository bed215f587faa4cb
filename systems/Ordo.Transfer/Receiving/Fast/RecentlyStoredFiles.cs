using Ordo.Transfer.Core.Records;

namespace Ordo.Transfer.Receiving.Fast;

/// <summary>
/// Remembers recently stored files. If the "stored" reply is lost, the sender announces the file again, and the
/// receiver must not store a second copy.
/// </summary>
internal sealed class RecentlyStoredFiles
{
    /// <summary>
    /// How many stored files to remember. A broken session can lose every "stored" reply that the sender has not
    /// acknowledged. This limit covers all such replies of one session.
    /// </summary>
    private const int MaxEntries = 16 * 1024;

    private readonly Lock _lock = new();
    private readonly Queue<string> _evictionQueue = new();
    private readonly Dictionary<string, List<string>> _nameSuffixesByDigestAndPath = [];

    /// <summary>Records a stored file by its path and SHA-256.</summary>
    public void Add(FileOffer offer, ReadOnlySpan<byte> digest, string nameSuffix)
    {
        var key = CreateLookupKey(offer, digest);
        lock (_lock)
        {
            if (!_nameSuffixesByDigestAndPath.TryGetValue(key, out var suffixes))
            {
                _nameSuffixesByDigestAndPath.Add(key, suffixes = []);
            }

            suffixes.Add(nameSuffix);
            _evictionQueue.Enqueue(key);
            if (_evictionQueue.Count > MaxEntries)
            {
                var oldest = _evictionQueue.Dequeue();
                _nameSuffixesByDigestAndPath[oldest].RemoveAt(0);
                if (_nameSuffixesByDigestAndPath[oldest].Count == 0)
                {
                    _nameSuffixesByDigestAndPath.Remove(oldest);
                }
            }
        }
    }

    /// <summary>
    /// Checks whether the receiver already stored a file with the path and SHA-256 that the sender announces.
    /// </summary>
    /// <param name="alreadyMatched">
    /// The stored copies that this method already returned in this session. The method skips them and adds the copy
    /// that it finds. A file that is deliberately sent twice is therefore stored twice.
    /// </param>
    /// <returns>The suffix of the copy's name, such as <c>.1</c>, or null if there is no such copy.</returns>
    public string? ClaimStoredCopyNameSuffix(FileOffer offer, ISet<(string Path, string NameSuffix)> alreadyMatched)
    {
        lock (_lock)
        {
            return
                !offer.PreviouslySentDigest.IsEmpty
                && _nameSuffixesByDigestAndPath.TryGetValue(
                    CreateLookupKey(offer, offer.PreviouslySentDigest.Span),
                    out var suffixes
                )
                ? suffixes.FindLast(nameSuffix => alreadyMatched.Add((offer.RemotePath, nameSuffix)))
                : null;
        }
    }

    private static string CreateLookupKey(FileOffer offer, ReadOnlySpan<byte> digest) =>
        $"{Convert.ToHexString(digest)}{offer.RemotePath}";
}
