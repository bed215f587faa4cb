using System.Collections.Generic;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Lifts fences in a restored cluster. Repeating a release has no further effect.</summary>
/// <remarks>
/// A release that has only a name states that nothing was issued after the latest backup. Neither that statement nor
/// <see cref="Advance"/> lifts a fence that is <see cref="FenceState.Inherited"/>.
/// </remarks>
/// <param name="Name">The sequence, or an empty string for everything that the latest restore fenced.</param>
/// <param name="Above">
/// The last ID in use, or 0. The sequence continues above it, and is created if the backup does not know it.
/// </param>
/// <param name="Advance">
/// The number of IDs to skip, or 0. It does not release registers, or sequences that the backup does not know.
/// </param>
public sealed record ReleaseCommand(string Name, long Above = 0, long Advance = 0) : Command
{
    private const int MaxNumbers = 1000;

    /// <summary>
    /// The last number in use, as it is printed, of each period of a register that is to be released.
    /// </summary>
    public IReadOnlyList<string> Numbers { get; init; } = [];

    /// <summary>
    /// Releases only what the backup does not know: new sequence names if <see cref="Name"/> is empty, and otherwise
    /// new periods of that register. Everything that the backup knows stays fenced.
    /// </summary>
    public bool AllowNew { get; init; }

    /// <summary>
    /// States that the sequence has never issued a number, in this cluster or in any that it was restored from.
    /// </summary>
    public bool NeverUsed { get; init; }

    internal override CommandKind Kind => Numbers.Count == 0 ? CommandKind.Release : CommandKind.ReleaseNumbers;

    public override string? Check() =>
        (Name.Length == 0 ? null : SequenceName.Check(Name))
        ?? (
            AllowNew && (Above != 0 || Advance != 0 || Numbers.Count > 0)
                ? "allowNew cannot be combined with above or advance. Send separate requests."
                : null
        )
        ?? (
            NeverUsed && (Name.Length == 0 || AllowNew || Above != 0 || Advance != 0 || Numbers.Count > 0)
                ? "neverUsed applies to one sequence, and cannot be combined with other fields."
                : null
        )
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
            writer.Bool(AllowNew);
            writer.Bool(NeverUsed);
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
