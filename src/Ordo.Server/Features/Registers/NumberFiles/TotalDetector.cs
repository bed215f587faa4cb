using Ordo.StateMachine;

namespace Ordo.Server.Features;

/// <summary>Finds a total in a column of numbers that have only digits, where it would pass as a number.</summary>
internal sealed class TotalDetector
{
    /// <summary>Fewer IDs add up to the next one by chance, as 1,000 and 2,000 do.</summary>
    private const int MinSummands = 3;

    /// <summary>Small IDs add up to a later one by chance, as 1, 2 and 3 do.</summary>
    private const int MinTotal = 100;

    private Int128 _sum;
    private long _count;

    /// <exception cref="NumberFileException">The row can be a total.</exception>
    public void RejectPossibleTotal(CsvLine row, string number)
    {
        if (Array.Find(row.Cells, CellText.IsTotal) is { } word)
        {
            throw Reject($"change the text {ClientInputText.QuoteAndTruncate(word)}");
        }

        var value = SequenceRules.ParseId(number.TrimStart('0')) ?? 0;
        if (value == _sum && _count >= MinSummands && value >= MinTotal)
        {
            throw Reject("move the line up, because it is the sum of the numbers above it");
        }

        _sum += value;
        _count++;

        NumberFileException Reject(string advice) =>
            NumberFileException.AtLine(
                row.Line,
                $"seems to be a total. If it is one, remove it. If {number} is a number in use, {advice}."
            );
    }
}
