using System.Collections;
using Ordo.CommandLine;
using Ordo.StateMachine;

namespace Ordo.Cli.Registers;

/// <summary>Counts how often each number occurs. IDs are mostly consecutive, so they are stored as bitmaps.</summary>
internal sealed class DocumentNumberSet
{
    private const int IdsPerBlock = 1024;
    private const int MaxBlocks = 1_000_000;
    private const int MaxRepeatedNumbers = 100_000;

    private readonly Dictionary<ParsedNumber, BitArray> _blocksByFirstNumber = [];
    private readonly Dictionary<ParsedNumber, long> _repetitions = [];

    public IEnumerable<ParsedNumber> Numbers =>
        from block in _blocksByFirstNumber
        where block.Value.HasAnySet()
        from bit in Enumerable.Range(0, IdsPerBlock)
        where block.Value[bit]
        select block.Key with
        {
            Id = block.Key.Id + bit,
        };

    /// <exception cref="CommandException">The set is full.</exception>
    public void Add(ParsedNumber number)
    {
        var (first, bit) = Locate(number);
        if (!_blocksByFirstNumber.TryGetValue(first, out var block))
        {
            block = _blocksByFirstNumber[first] = new BitArray(IdsPerBlock);
        }

        if (block[bit])
        {
            _repetitions[number] = _repetitions.GetValueOrDefault(number) + 1;
        }

        block[bit] = true;
        if (_blocksByFirstNumber.Count > MaxBlocks)
        {
            throw new CommandException("The file has too many numbers. Check one period at a time with --period.");
        }

        if (_repetitions.Count > MaxRepeatedNumbers)
        {
            throw new CommandException(
                $"The file repeats more than {MaxRepeatedNumbers:N0} numbers. Export one row for each document."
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
