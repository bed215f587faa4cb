using System.Buffers;

namespace Ordo.Server.Features;

/// <summary>Finds the sequences whose numbers a row can mention, by a prefix of their formats such as CN-.</summary>
/// <remarks>It omits sequences that share a format, because a number does not show to which one it belongs.</remarks>
internal sealed class NumberPrefixIndex
{
    private readonly List<(string Prefix, string Name)> _sequences;
    private readonly SearchValues<string> _prefixes;

    public NumberPrefixIndex(IReadOnlyDictionary<string, NumberShape> shapes)
    {
        _sequences =
        [
            .. shapes
                .GroupBy(pair => pair.Value.Format, pair => pair.Key, StringComparer.OrdinalIgnoreCase)
                .Where(names => names.Count() == 1)
                .Select(names => (Prefix: names.Key.Split('{')[0], Name: names.First()))
                .Where(sequence => sequence.Prefix.Any(char.IsLetter)),
        ];
        string[] prefixes = [.. _sequences.Select(sequence => sequence.Prefix)];
        _prefixes = SearchValues.Create(prefixes, StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>Searches all cells apart from those with the row's own sequence and number.</summary>
    public IEnumerable<string> FindSequences(CsvLine row, string ownSequence, string ownNumber) =>
        from cell in row.Cells
        where cell != ownSequence && cell != ownNumber
        where CellText.HasDigit(cell) && cell.AsSpan().ContainsAny(_prefixes)
        from sequence in _sequences
        where cell.Contains(sequence.Prefix, StringComparison.OrdinalIgnoreCase)
        select sequence.Name;
}
