using System.Collections;
using Ordo.StateMachine;

namespace Ordo.Server.Features;

/// <summary>Counts how often each number occurs. IDs are mostly consecutive, so they are stored as bitmaps.</summary>
/// <param name="isDistinct">Whether a number counts once however often it is added.</param>
/// <param name="maxBlocks">Bounds the memory. A block has 1,024 consecutive IDs, and takes about 250 bytes.</param>
internal sealed class DocumentNumberSet(bool isDistinct, int maxBlocks)
{
    public const string DistinctAdvice =
        "If it has one row for each line item, count each number once with --distinct.";

    private const int IdsPerBlock = 1024;
    private const int MaxRepeatedNumbers = 100_000;

    private readonly Dictionary<ParsedNumber, BitArray> _blocksByFirstNumber = [];
    private readonly Dictionary<ParsedNumber, long> _repetitions = [];

    private long _distinctCount;

    /// <summary>Whether several numbers, and more than half of all, were added more than once.</summary>
    public bool MostNumbersRepeat => _repetitions.Count > Math.Max(1, _distinctCount / 2);

    public IEnumerable<ParsedNumber> Numbers =>
        from block in _blocksByFirstNumber
        where block.Value.HasAnySet()
        from bit in Enumerable.Range(0, IdsPerBlock)
        where block.Value[bit]
        select block.Key with
        {
            Id = block.Key.Id + bit,
        };

    /// <exception cref="NumberFileException">The set is full.</exception>
    public void Add(ParsedNumber number)
    {
        var (first, bit) = Locate(number);
        if (!_blocksByFirstNumber.TryGetValue(first, out var block))
        {
            block = _blocksByFirstNumber[first] = new BitArray(IdsPerBlock);
        }

        if (!block[bit])
        {
            _distinctCount++;
        }
        else if (!isDistinct)
        {
            _repetitions[number] = _repetitions.GetValueOrDefault(number) + 1;
        }

        block[bit] = true;
        if (_blocksByFirstNumber.Count > maxBlocks)
        {
            throw new NumberFileException("The file has too many numbers. Check one period at a time with --period.");
        }

        if (_repetitions.Count > MaxRepeatedNumbers)
        {
            throw new NumberFileException(
                $"The file repeats more than {MaxRepeatedNumbers:N0} numbers. {DistinctAdvice}"
            );
        }
    }

    /// <summary>Removes a number, and returns how often it was added.</summary>
    public long Remove(ParsedNumber number)
    {
        var (first, bit) = Locate(number);
        if (!_blocksByFirstNumber.TryGetValue(first, out var block) || !block[bit])
        {
            return 0;
        }

        block[bit] = false;
        _repetitions.Remove(number, out var repetitions);
        return 1 + repetitions;
    }

    private static (ParsedNumber First, int Bit) Locate(ParsedNumber number)
    {
        var bit = (int)(number.Id % IdsPerBlock);
        return (number with { Id = number.Id - bit }, bit);
    }
}
