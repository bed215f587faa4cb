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
                var numbers = new string[reader.ReadBoundedVarInt32(SequenceRules.MaxUsedNumbersPerCommand)];
                for (var index = 0; index < numbers.Length; index++)
                {
                    numbers[index] = reader.ReadString();
                }

                return new UsedNumbers(numbers, HasMore: reader.ReadBool());
            case Kind.NoNumbers:
                return new NoNumbers();
            case Kind.Omitted:
                return new Omitted(reader.ReadBool() ? (long)reader.ReadVarUInt64() : null);
            default:
                reader.MarkFailed();
                return new NoNumbers();
        }
    }

    /// <summary>These are the highest used numbers of all periods and series.</summary>
    /// <param name="Numbers">Formatted numbers, or decimal IDs if the sequence has no format.</param>
    /// <param name="HasMore">
    /// Whether the list continues in another command. If so, this command raises counters but does not resume.
    /// </param>
    public sealed record UsedNumbers(IReadOnlyList<string> Numbers, bool HasMore = false) : ResumeEvidence
    {
        internal override string? Validate() =>
            Numbers.Count is >= 1 and <= SequenceRules.MaxUsedNumbersPerCommand
                ? Numbers.Select(SequenceRules.ValidateNumber).FirstOrDefault(static error => error is not null)
                : $"Send 1 to {SequenceRules.MaxUsedNumbersPerCommand} used numbers per request, not {Numbers.Count}.";

        internal override void WriteTo(ByteWriter writer)
        {
            writer.WriteByte((byte)Kind.UsedNumbers);
            writer.WriteVarUInt64((ulong)Numbers.Count);
            foreach (var number in Numbers)
            {
                writer.WriteString(number);
            }

            writer.WriteBool(HasMore);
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
    /// A sequence that has resumed rejects a larger margin than it has skipped.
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
