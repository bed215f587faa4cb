using Ordo.Transfer.Core.Records;

namespace Ordo.Transfer.Receiving.Fast;

/// <summary>
/// The files stored last: one of them whose sender has not heard of it, and offers it again, is not stored twice.
/// </summary>
internal sealed class RecentlyStoredFiles
{
    /// <summary>More than a sender can be ahead of what it hears.</summary>
    private const int MaxEntries = 16 * 1024;

    private readonly Lock _lock = new();
    private readonly Queue<string> _evictionQueue = new();
    private readonly Dictionary<string, List<string>> _nameSuffixesByDigestAndPath = [];

    /// <summary>Remembers one.</summary>
    /// <param name="digest">Its SHA-256.</param>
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

    /// <summary>Looks for one that is offered with its digest.</summary>
    /// <param name="alreadyMatched">
    /// What earlier offers of the session were, which is not this one, too; this one is added.
    /// </param>
    /// <returns>What was added to its name; null when it is not remembered.</returns>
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
