using System.Collections.Generic;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>An operator's statement about which numbers of a sequence are in use.</summary>
public abstract record ResumeEvidence
{
    private ResumeEvidence() { }

    private enum Kind : byte
    {
        UsedNumbers = 1,
        NoNumbers = 2,
        Omitted = 3,
    }

    internal virtual string? Validate() => null;

    internal abstract void WriteTo(ByteWriter writer);

    internal static ResumeEvidence Read(ref ByteReader reader)
    {
        switch ((Kind)reader.ReadByte())
        {
            case Kind.UsedNumbers:
                return new UsedNumbers(UsedNumberList.Read(ref reader));
            case Kind.NoNumbers:
                return new NoNumbers();
            case Kind.Omitted:
                return new Omitted(reader.ReadBool() ? (long)reader.ReadVarUInt64() : null);
            default:
                reader.MarkFailed();
                return new NoNumbers();
        }
    }

    /// <summary>
    /// These are the highest used numbers of all periods and series, apart from those that a
    /// <see cref="RecordUsedNumbersCommand"/> has already recorded.
    /// </summary>
    public sealed record UsedNumbers(IReadOnlyList<string> Numbers) : ResumeEvidence
    {
        internal override string? Validate() => UsedNumberList.Validate(Numbers);

        internal override void WriteTo(ByteWriter writer)
        {
            writer.WriteByte((byte)Kind.UsedNumbers);
            UsedNumberList.Write(writer, Numbers);
        }
    }

    /// <summary>The sequence has never issued a number.</summary>
    public sealed record NoNumbers : ResumeEvidence
    {
        internal override void WriteTo(ByteWriter writer) => writer.WriteByte((byte)Kind.NoNumbers);
    }

    /// <summary>A list of used numbers that is complete for the whole cluster does not mention the sequence.</summary>
    /// <param name="SkipCount">
    /// How many IDs to skip as a margin. A sequence without a format requires it, and one with a format ignores it.
    /// </param>
    public sealed record Omitted(long? SkipCount) : ResumeEvidence
    {
        internal override string? Validate() =>
            SkipCount < 0 ? $"The number of IDs to skip must be 0 or more, not {SkipCount}." : null;

        internal override void WriteTo(ByteWriter writer)
        {
            writer.WriteByte((byte)Kind.Omitted);
            writer.WriteBool(SkipCount.HasValue);
            if (SkipCount is { } count)
            {
                writer.WriteVarUInt64((ulong)count);
            }
        }
    }
}

/// <summary>Validates and encodes the used numbers in a command.</summary>
internal static class UsedNumberList
{
    public static string? Validate(IReadOnlyList<string> numbers) =>
        numbers.Count is >= 1 and <= SequenceRules.MaxUsedNumbersPerCommand
            ? numbers.Select(SequenceRules.ValidateNumber).FirstOrDefault(static error => error is not null)
            : $"A request must list 1 to {SequenceRules.MaxUsedNumbersPerCommand} used numbers, not {numbers.Count}.";

    public static long EstimateWork(IReadOnlyList<string> numbers) =>
        CommandWork.Moderate + (CommandWork.IndexChange * numbers.Count);

    public static void Write(ByteWriter writer, IReadOnlyList<string> numbers)
    {
        writer.WriteVarUInt64((ulong)numbers.Count);
        foreach (var number in numbers)
        {
            writer.WriteString(number);
        }
    }

    public static string[] Read(ref ByteReader reader)
    {
        var numbers = new string[reader.ReadBoundedVarInt32(SequenceRules.MaxUsedNumbersPerCommand)];
        for (var index = 0; index < numbers.Length; index++)
        {
            numbers[index] = reader.ReadString();
        }

        return numbers;
    }
}
