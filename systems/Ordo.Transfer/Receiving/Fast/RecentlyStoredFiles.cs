using Ordo.Transfer.Core.Records;

namespace Ordo.Transfer.Receiving.Fast;

/// <summary>Tracks recently stored files, so that a file is not stored twice if its confirmation was lost.</summary>
internal sealed class RecentlyStoredFiles
{
    /// <summary>
    /// How many stored files are remembered. If a session breaks, the sender may miss all confirmations that are still
    /// outstanding. This limit is higher than the number of such confirmations in one session.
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

    /// <summary>Finds a stored copy with the offer's path and digest.</summary>
    /// <param name="alreadyMatched">
    /// The stored copies that matched earlier offers of this session. This method skips them and adds the copy that it
    /// finds, so that each copy matches only one offer.
    /// </param>
    /// <returns>The name suffix of the copy, or null if no copy matches.</returns>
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
