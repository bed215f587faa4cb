using Ordo.Chord.Core.Messages;

namespace Ordo.Chord.Core.Keys;

/// <summary>The direction in which a <see cref="Comparison"/> copies entries.</summary>
internal enum ComparisonKind
{
    /// <summary>An owner fetches newer entries from a node that may have owned its range.</summary>
    Fetch,

    /// <summary>An owner and a replica exchange newer entries. The replica keeps the range from then on.</summary>
    Replicate,

    /// <summary>A leaving node sends its successor the entries that the successor lacks.</summary>
    Handover,
}

/// <summary>How a <see cref="Comparison"/> ended.</summary>
/// <param name="IsComplete">Whether the other node responded to every request.</param>
/// <param name="IsOtherFull">Whether the other node rejected entries for lack of space.</param>
/// <param name="HasFetched">Whether the other node supplied entries that this node lacked.</param>
internal readonly record struct ComparisonResult(bool IsComplete, bool IsOtherFull, bool HasFetched);

/// <summary>Compares what two nodes store in a range, and copies the newer entries (anti-entropy).</summary>
/// <remarks>
/// The nodes compare digests of parts of the range, subdivide the parts that differ, and finally compare versions.
/// Only one request is outstanding at a time, so a node that receives a million entries stays responsive.
/// </remarks>
internal sealed class Comparison(
    NodeContext node,
    Questions questions,
    KeyStore store,
    NodeRef other,
    ComparisonKind kind,
    Action<ComparisonResult> then
)
{
    /// <summary>How many entries go into one message.</summary>
    public const int MaxEntriesPerMessage = 512;

    /// <summary>How many bytes of entries go into one message, unless a single one is larger.</summary>
    public const int MaxBytesPerMessage = 512 * 1024;

    private readonly Queue<(RingId From, RingId To, bool Charges)> _toCompare = new();
    private readonly List<EntryName> _wanted = [];
    private readonly List<Entry> _missing = [];
    private bool _isWhole = true;
    private bool _isFull;
    private bool _hasFetched;
    private RingId? _chargeFrom;

    public void Start(RingId from, RingId to)
    {
        var isCharge = kind == ComparisonKind.Replicate;
        _chargeFrom = isCharge ? from : null;
        _toCompare.Enqueue((from, to, isCharge));
        GoOn();
    }

    /// <summary>
    /// Sends the next request. Known differences are resolved first, which keeps the pending lists short.
    /// </summary>
    private void GoOn()
    {
        if (!_isWhole)
        {
            then(new ComparisonResult(IsComplete: false, _isFull, _hasFetched));
        }
        else if (_wanted.Count > 0)
        {
            Fetch();
        }
        else if (_missing.Count > 0)
        {
            Give();
        }
        else if (_toCompare.TryDequeue(out var next))
        {
            Compare(next.From, next.To, next.Charges);
        }
        else
        {
            then(new ComparisonResult(IsComplete: true, _isFull, _hasFetched));
        }
    }

    private void Compare(RingId from, RingId to, bool charges)
    {
        var digests = Parts.Digests(store, from, to);
        questions.Ask(
            other,
            number => new Compare(number, from, to, digests, charges),
            reply =>
            {
                _isWhole = reply is Compared;
                if (reply is Compared compared)
                {
                    var parts = Parts.Of(from, to);
                    foreach (var difference in compared.Differences)
                    {
                        var isValid = difference.Part >= 0 && difference.Part < parts.Count;
                        if (isValid && (kind != ComparisonKind.Handover || digests[difference.Part].Count > 0))
                        {
                            var (start, end) = parts[difference.Part];
                            Reconcile(start, end, difference, isWholeWay: parts.Count == 1);
                        }
                    }
                }

                GoOn();
            }
        );
    }

    private void Reconcile(RingId from, RingId to, Difference difference, bool isWholeWay)
    {
        if (difference.Holds is null)
        {
            _isWhole &= !isWholeWay; // A range that cannot be subdivided makes this response invalid.
            _toCompare.Enqueue((from, to, false));
            return;
        }

        var holds = new Dictionary<EntryName, EntryVersion>();
        foreach (var summary in difference.Holds)
        {
            holds[summary.Name] = summary.Version;
            var isNewer = store.Find(summary.Name) is not { } mine || mine.Version < summary.Version;
            if (isNewer && kind != ComparisonKind.Handover)
            {
                _wanted.Add(summary.Name);
            }
        }

        if (kind != ComparisonKind.Fetch && !_isFull)
        {
            foreach (var mine in store.In(from, to))
            {
                if (!holds.TryGetValue(mine.Name, out var version) || version < mine.Version)
                {
                    _missing.Add(mine);
                }
            }
        }
    }

    private void Fetch()
    {
        var names = _wanted.GetRange(0, CountForMessage());
        questions.Ask(
            other,
            number => new Fetch(number, names),
            reply =>
            {
                _isWhole = reply is Fetched;
                if (reply is Fetched fetched)
                {
                    Merge(fetched.Entries);
                    var answered =
                        fetched.HasMore && fetched.Entries.Count > 0
                            ? names.IndexOf(fetched.Entries[^1].Name) + 1
                            : names.Count;
                    _wanted.RemoveRange(0, answered > 0 ? answered : names.Count);
                }

                GoOn();
            }
        );
    }

    /// <summary>How many of the wanted names go into one message.</summary>
    private int CountForMessage()
    {
        var chars = 0;
        var count = 0;
        while (count < _wanted.Count && count < MaxEntriesPerMessage && (count == 0 || chars < MaxBytesPerMessage))
        {
            chars += _wanted[count].Key?.Length ?? 0;
            count++;
        }

        return count;
    }

    private void Give()
    {
        var batch = store.ToSend(Batches.First(_missing, out _), node.Now);
        _missing.RemoveRange(0, batch.Count);
        questions.Ask(
            other,
            number => new Hold(number, batch, _chargeFrom, IsHandover: kind == ComparisonKind.Handover),
            reply =>
            {
                _isWhole = reply is Held;
                if (reply is Held held)
                {
                    Merge(held.Newer);
                    if (held.IsFull)
                    {
                        _isFull = true;
                        _missing.Clear();
                    }
                }

                GoOn();
            }
        );
    }

    private void Merge(IReadOnlyList<Entry> entries)
    {
        _hasFetched |= entries.Count > 0;
        foreach (var entry in entries)
        {
            store.Merge(entry, node.Now);
        }
    }
}
