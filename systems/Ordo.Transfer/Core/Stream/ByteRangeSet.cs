namespace Ordo.Transfer.Core.Stream;

/// <summary>The byte ranges that arrived out of order. Overlapping and adjacent ranges are merged.</summary>
internal sealed class ByteRangeSet
{
    private readonly List<(long Start, long End)> _ranges = [];

    public int RangeCount => _ranges.Count;

    /// <summary>Adds a range.</summary>
    /// <returns>Whether the range contains any byte that was not in the set yet.</returns>
    public bool Add(long start, long end)
    {
        var first = FindFirstEndingAtOrAfter(start);
        if (first < _ranges.Count && _ranges[first].Start <= start && end <= _ranges[first].End)
        {
            return false;
        }

        var afterLast = first;
        while (afterLast < _ranges.Count && _ranges[afterLast].Start <= end)
        {
            (start, end) = (long.Min(start, _ranges[afterLast].Start), long.Max(end, _ranges[afterLast].End));
            afterLast++;
        }

        if (afterLast == first)
        {
            _ranges.Insert(first, (start, end));
        }
        else
        {
            _ranges[first] = (start, end);
            _ranges.RemoveRange(first + 1, afterLast - first - 1);
        }

        return true;
    }

    /// <summary>
    /// Extends the contiguous data that ends at <paramref name="offset"/>, and removes the ranges that join it. For
    /// example, offset 10 with the ranges [10, 20) and [30, 40) removes the first range and returns 20.
    /// </summary>
    /// <returns>The new end of the contiguous data.</returns>
    public long RemoveContiguousFrom(long offset)
    {
        var count = 0;
        while (count < _ranges.Count && _ranges[count].Start <= offset)
        {
            offset = long.Max(offset, _ranges[count].End);
            count++;
        }

        _ranges.RemoveRange(0, count);
        return offset;
    }

    private int FindFirstEndingAtOrAfter(long offset)
    {
        var (low, high) = (0, _ranges.Count);

        // Most packets arrive in order and extend the last range, so check that range before the binary search.
        if (high > 0 && _ranges[high - 1].Start <= offset)
        {
            return _ranges[high - 1].End >= offset ? high - 1 : high;
        }

        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = _ranges[middle].End < offset ? (middle + 1, high) : (low, middle);
        }

        return low;
    }
}
