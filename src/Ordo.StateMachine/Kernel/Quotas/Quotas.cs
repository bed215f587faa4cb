using System;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>How much memory the replicated state may use. Every member holds the whole state in memory.</summary>
/// <param name="MaxTotalTopicBytes">The bytes that the messages and checkpoints of all topics may use together.</param>
/// <param name="MaxNonTopicStateBytes">
/// The bytes that everything else may use: sequences, keys, registers and so on.
/// </param>
public readonly record struct Quotas(long MaxTotalTopicBytes, long MaxNonTopicStateBytes) : IStateRecord
{
    private const long MiB = 1024 * 1024;
    private const long MaxBytes = MiB * MiB;

    /// <summary>The memory that a member needs regardless of its state: the runtime, connections and buffers.</summary>
    private const long BaselineMemoryBytes = 96 * MiB;

    /// <summary>
    /// A member needs four times as much memory as the size of its state. It holds up to three copies of the data: the
    /// live state, the log since the last snapshot, and a snapshot that it is writing or receiving. The rest is
    /// headroom for the garbage collector.
    /// </summary>
    private const int MemoryToStateSizeRatio = 4;

    /// <summary>The quotas of a new cluster, until its members have adjusted them to their memory.</summary>
    public static Quotas Default { get; } = new(MaxTotalTopicBytes: 256 * MiB, MaxNonTopicStateBytes: 1024 * MiB);

    /// <summary>Returns the largest quotas that fit in a member's memory.</summary>
    /// <param name="memoryBytes">The size of the heap that the member may use.</param>
    /// <param name="maxTopicBytes">The configured upper limit for <see cref="MaxTotalTopicBytes"/>.</param>
    public static Quotas FromAvailableMemory(long memoryBytes, long maxTopicBytes)
    {
        var stateBytes = Math.Max((memoryBytes - BaselineMemoryBytes) / MemoryToStateSizeRatio, 8 * MiB);

        // Topics may use 50 percent of stateBytes. Replica checkpoints may exceed the topic quota by a quarter, so the
        // quota is set to 40 percent (40 × 1.25 = 50).
        var topicBytes = Math.Min(maxTopicBytes, stateBytes / 5 * 2);
        var otherBytes = stateBytes - (topicBytes + (topicBytes / 4));
        return new Quotas(topicBytes, Math.Min(otherBytes, MaxBytes));
    }

    /// <summary>Returns the smaller value of each quota.</summary>
    public static Quotas Min(Quotas first, Quotas second) =>
        new(
            Math.Min(first.MaxTotalTopicBytes, second.MaxTotalTopicBytes),
            Math.Min(first.MaxNonTopicStateBytes, second.MaxNonTopicStateBytes)
        );

    /// <summary>Reads what <see cref="WriteFields"/> wrote. The reader fails if a quota is out of range.</summary>
    public static Quotas Read(scoped ref ByteReader reader)
    {
        var quotas = new Quotas((long)reader.ReadVarUInt64(), (long)reader.ReadVarUInt64());
        if (!quotas.IsValid)
        {
            reader.MarkFailed();
        }

        return quotas;
    }

    public void WriteFields(ByteWriter writer)
    {
        writer.WriteVarUInt64((ulong)MaxTotalTopicBytes);
        writer.WriteVarUInt64((ulong)MaxNonTopicStateBytes);
    }

    /// <summary>
    /// Whether both quotas are between 0 and 1 TiB. The upper bound ensures that computing a percentage of a quota
    /// cannot overflow.
    /// </summary>
    public bool IsValid => MaxTotalTopicBytes is >= 0 and <= MaxBytes && MaxNonTopicStateBytes is >= 0 and <= MaxBytes;

    void IStateRecord.WriteTo(ByteWriter writer)
    {
        writer.WriteByte(QuotaTable.QuotasRecordKind);
        WriteFields(writer);
    }
}

/// <summary>Changes the quotas. Existing data stays, even if it exceeds the new quotas.</summary>
/// <param name="OnlyIfLower">If true, each quota changes only if its new value is lower than its current value.</param>
public sealed record SetQuotasCommand(Quotas Quotas, bool OnlyIfLower = false) : Command
{
    internal static CommandDefinition<SetQuotasCommand> Definition { get; } =
        new(kind: 96, Permission.Admin, static (_, ref reader) => new(Quotas.Read(ref reader), reader.ReadBool()));

    public override string? Validate() => Quotas.IsValid ? null : "A quota must be between 0 bytes and 1 TiB.";

    public override long EstimateWork(IStateView state) => CommandWork.Simple;

    internal override CommandDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        Quotas.WriteFields(writer);
        writer.WriteBool(OnlyIfLower);
    }
}
