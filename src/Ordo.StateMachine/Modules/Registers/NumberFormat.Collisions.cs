using System.Collections.Generic;
using System.Linq;

namespace Ordo.StateMachine;

// This file decides whether two formats may be used in the same register.
public sealed partial class NumberFormat
{
    /// <summary>An upper bound of the size of all layouts, which determines the cost of a comparison.</summary>
    internal long MaxLayoutCellCount => (HasSeries ? SeriesRules.MaxLength : 1) * MaxIdDigits * MaxNumberLength;

    /// <summary>
    /// Returns whether switching between two formats could duplicate a document number. A duplicate arises if one
    /// format prints a text in one period, and the other format prints the same text in another period.
    /// </summary>
    /// <remarks>
    /// All series of a period have the same format, so two formats never meet within a period. The check is
    /// conservative. It assumes that a numeric field can contain any digits, and it ignores the case of ASCII letters.
    /// </remarks>
    public bool CanProduceSameTextAs(NumberFormat other)
    {
        var otherLayoutsByLength = other.GetLayouts().ToLookup(static layout => layout.Count);
        return GetLayouts()
            .Any(layout =>
                otherLayoutsByLength[layout.Count].Any(otherLayout => CanLayoutsCollide(layout, otherLayout))
            );
    }

    /// <summary>Returns the layout of a number for each possible length of the ID and of the series.</summary>
    private IEnumerable<List<Cell>> GetLayouts()
    {
        var seriesLengths = HasSeries ? Enumerable.Range(1, SeriesRules.MaxLength) : [0];
        foreach (var seriesLength in seriesLengths)
        {
            for (var idDigits = _minIdDigits; idDigits <= MaxIdDigits; idDigits++)
            {
                yield return GetLayout(idDigits, seriesLength);
            }
        }
    }

    private List<Cell> GetLayout(int idDigits, int seriesLength)
    {
        var cells = new List<Cell>(_segments.Sum(segment => segment.GetLength(idDigits, seriesLength)));
        foreach (var segment in _segments)
        {
            var length = segment.GetLength(idDigits, seriesLength);
            for (var index = 0; index < length; index++)
            {
                cells.Add(
                    new Cell(
                        segment.Field,
                        segment.Field == FormatField.Literal ? Normalize(segment.Literal[index]) : index
                    )
                );
            }
        }

        return cells;

        // The case mappings of other letters depend on the Unicode version, which can differ between members.
        static char Normalize(char character) =>
            char.IsAsciiLetter(character) ? char.ToUpperInvariant(character) : character;
    }

    /// <summary>Returns whether two layouts of equal length can show the same text in different periods.</summary>
    private bool CanLayoutsCollide(List<Cell> cells, List<Cell> otherCells)
    {
        var alignedFields = FormatField.None;
        for (var index = 0; index < cells.Count; index++)
        {
            var (cell, other) = (cells[index], otherCells[index]);
            if (cell.Excludes(other) || other.Excludes(cell))
            {
                return false;
            }

            if (cell == other)
            {
                alignedFields |= cell.Field;
            }
        }

        // If both layouts have a date field at the same position, two identical numbers must agree on that field. If
        // the shared fields identify the period, identical numbers cannot come from different periods.
        return FindMissingPeriodPlaceholder(alignedFields) is not null;
    }

    /// <summary>One character of a formatted number.</summary>
    /// <param name="Value">For literal text, the character. Otherwise, the character's index within its field.</param>
    private readonly record struct Cell(FormatField Field, int Value)
    {
        /// <summary>Returns whether the other cell is a literal character that this cell can never show.</summary>
        public bool Excludes(Cell other) => other.Field == FormatField.Literal && !CanShow((char)other.Value);

        private bool CanShow(char character) =>
            Field switch
            {
                FormatField.Literal => character == Value,
                FormatField.Series => SeriesRules.IsAllowedCharacter(character),
                _ => char.IsAsciiDigit(character),
            };
    }
}
