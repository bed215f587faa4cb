using Ordo.Transfer.Core.Records;

namespace Ordo.Transfer.Receiving.Fast;

/// <summary>
/// The files stored last: one of them whose sender has not heard of it, and offers it again, is not stored twice.
/// </summary>
internal sealed class StoredFiles
{
    /// <summary>More than a sender can be ahead of what it hears.</summary>
    private const int Max = 16 * 1024;

    private readonly Lock _gate = new();
    private readonly Queue<string> _order = new();
    private readonly Dictionary<string, List<string>> _names = [];

    /// <summary>Remembers one.</summary>
    /// <param name="digest">Its SHA-256.</param>
    public void Add(Offer offer, ReadOnlySpan<byte> digest, string added)
    {
        var key = KeyOf(offer, digest);
        lock (_gate)
        {
            if (!_names.TryGetValue(key, out var names))
            {
                _names.Add(key, names = []);
            }

            names.Add(added);
            _order.Enqueue(key);
            if (_order.Count > Max)
            {
                var oldest = _order.Dequeue();
                _names[oldest].RemoveAt(0);
                if (_names[oldest].Count == 0)
                {
                    _names.Remove(oldest);
                }
            }
        }
    }

    /// <summary>Looks for one that is offered with its digest.</summary>
    /// <param name="found">
    /// What earlier offers of the session were, which is not this one, too; this one is added.
    /// </param>
    /// <returns>What was added to its name; null when it is not remembered.</returns>
    public string? Find(Offer offer, ISet<(string Path, string Added)> found)
    {
        lock (_gate)
        {
            return !offer.Digest.IsEmpty && _names.TryGetValue(KeyOf(offer, offer.Digest.Span), out var names)
                ? names.FindLast(added => found.Add((offer.Path, added)))
                : null;
        }
    }

    private static string KeyOf(Offer offer, ReadOnlySpan<byte> digest) => $"{Convert.ToHexString(digest)}{offer.Path}";
}
