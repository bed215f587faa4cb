namespace Ordo.Client;

/// <summary>Finds the exported voids of one sequence that the numbers in use contradict.</summary>
internal sealed class VoidsInUse
{
    private readonly HashSet<string> _voids;
    private readonly List<string> _masks;
    private readonly Dictionary<string, UsedNumber> _rowsByVoid = [];

    public VoidsInUse(IEnumerable<ExportedVoid> voids)
    {
        _voids = [.. voids.Select(entry => entry.Number)];

        // A format has its date in only a few positions, so there are few masks, however many voids there are.
        _masks = [.. _voids.Where(number => number.Contains(ExportedVoid.UnknownDigit)).Select(ToMask).Distinct()];
    }

    /// <summary>Remembers the row if its number is one of the voids.</summary>
    public void Add(UsedNumber row, string number)
    {
        KeepIfVoid(number, row);
        foreach (var mask in _masks)
        {
            if (mask.Length == number.Length)
            {
                KeepIfVoid(HideDigits(number, mask), row);
            }
        }
    }

    /// <summary>Returns the first row that has the number of a void, or null.</summary>
    public UsedNumber? FindRow(ExportedVoid exported) => _rowsByVoid.GetValueOrDefault(exported.Number);

    private static string ToMask(string number) =>
        string.Concat(number.Select(character => character == ExportedVoid.UnknownDigit ? character : ' '));

    /// <summary>For example, returns <c>2026/??/4</c> for <c>2026/05/4</c>.</summary>
    private static string HideDigits(string number, string mask) =>
        string.Concat(number.Zip(mask, (known, masked) => masked == ExportedVoid.UnknownDigit ? masked : known));

    private void KeepIfVoid(string number, UsedNumber row)
    {
        if (_voids.Contains(number))
        {
            _rowsByVoid.TryAdd(number, row);
        }
    }
}
