namespace Ordo.Transfer.Core.Stream;

/// <summary>Ranges of a stream that are there, beyond what is there without a gap; no two touch.</summary>
internal sealed class ByteRangeSet
{
    private readonly List<(long Start, long End)> _ranges = [];

    public int RangeCount => _ranges.Count;

    /// <summary>Adds a range.</summary>
    /// <returns>Whether any of it is new.</returns>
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

    /// <summary>Takes out what lies at or before <paramref name="offset"/>.</summary>
    /// <returns>Up to where the stream is there from <paramref name="offset"/> without a gap.</returns>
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

        // Nearly everything comes in order, and belongs to the last range.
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
