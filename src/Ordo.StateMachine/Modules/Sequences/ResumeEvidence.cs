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

    /// <summary>
    /// The operator lists the numbers that are in use. The list must include the highest one of each period and series.
    /// Each counter then continues after its highest number.
    /// </summary>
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

    /// <summary>
    /// The operator states that the sequence has never issued a number. A suspended sequence rejects this if its own
    /// counter shows otherwise.
    /// </summary>
    public sealed record NoNumbers : ResumeEvidence
    {
        internal override void WriteTo(ByteWriter writer) => writer.WriteByte((byte)Kind.NoNumbers);
    }

    /// <summary>
    /// The operator has a list of used numbers that is complete for the whole cluster, and the sequence is not in it.
    /// The sequence then continues where the backup ends. <c>ordo seq resume --all</c> sends this for each suspended
    /// sequence that is missing from the file.
    /// </summary>
    /// <param name="SkipCount">
    /// How many IDs to skip, in case the sequence has issued some after the backup. For example, if the backup ends at
    /// ID 40 and the count is 1,000, the next ID is 1,041. A sequence without a format requires a count, even if it is
    /// 0. A sequence with a format ignores it, because document numbers must have no gaps. IDs are skipped only when
    /// the suspension ends. Repeating the command with a larger count is rejected, so that the operator does not
    /// wrongly assume that more IDs were skipped.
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
