using System.Collections.Generic;
using System.Linq;
using Ordo.Machine;

namespace Ordo.State;

/// <summary>Lets a sequence of a restored cluster give ids again. One that does already is left as it is.</summary>
/// <param name="Name">Empty for all that still wait.</param>
/// <param name="Above">
/// It goes on above this id; 0 to leave that open. A sequence that the backup does not know begins there.
/// </param>
/// <param name="Advance">So many ids are left out; 0 for none. Sequences with a register, or that the backup does not
/// know, wait on then.</param>
public sealed record ReleaseCommand(string Name, long Above = 0, long Advance = 0) : Command
{
    private const int MaxNumbers = 1000;

    /// <summary>Of a sequence with a register: the last numbers in use as they are printed, one of each period; it goes
    /// on above them.</summary>
    public IReadOnlyList<string> Numbers { get; init; } = [];

    internal override CommandKind Kind => Numbers.Count == 0 ? CommandKind.Release : CommandKind.ReleaseNumbers;

    public override string? Check() =>
        (Name.Length == 0 ? null : SequenceName.Check(Name))
        ?? (Above < 0 || Advance < 0 ? "An id, and a number of ids to leave out, is 0 or more." : null)
        ?? (
            Above > 0 && (Advance > 0 || Name.Length == 0)
                ? "An id is for one sequence, and without a number of ids to leave out."
                : null
        )
        ?? (
            Numbers.Count > 0
            && (
                Above > 0
                || Advance > 0
                || Name.Length == 0
                || Numbers.Count > MaxNumbers
                || Numbers.Any(static number => number is not { Length: > 0 and <= 2 * NumberFormat.MaxLength })
            )
                ? $"Printed numbers are for one sequence, at most {MaxNumbers} of them, and without anything else."
                : null
        );

    internal override void WriteFields(ByteWriter writer)
    {
        writer.Text(Name);
        if (Numbers.Count == 0)
        {
            writer.Var((ulong)Above);
            writer.Var((ulong)Advance);
            return;
        }

        writer.Var((ulong)Numbers.Count);
        foreach (var number in Numbers)
        {
            writer.Text(number);
        }
    }

    /// <summary>Reads the command with printed numbers.</summary>
    internal static ReleaseCommand ReadNumbers(scoped ref ByteReader reader)
    {
        var (name, numbers) = (reader.Text(), new List<string>());
        for (var left = reader.Count(MaxNumbers); left > 0 && !reader.Failed; left--)
        {
            numbers.Add(reader.Text());
        }

        var command = new ReleaseCommand(name) { Numbers = numbers };
        if (numbers.Count == 0 || reader.Failed || command.Check() is not null)
        {
            reader.Fail();
        }

        return command;
    }
}
