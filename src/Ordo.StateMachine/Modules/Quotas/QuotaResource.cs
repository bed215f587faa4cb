namespace Ordo.StateMachine;

/// <summary>A part of the state that has its own quota, so that exhausting it does not affect the others.</summary>
public enum QuotaResource
{
    Sequences,

    /// <summary>The idempotency keys of all sequences and topics.</summary>
    Keys,

    /// <summary>The count is the number of register entries. The bytes include periods, formats and voids.</summary>
    Registers,

    Sessions,

    /// <summary>The responses that client sessions store for retries.</summary>
    Responses,

    Topics,

    Consumers,

    /// <summary>The messages and checkpoints of all topics. Only their bytes are counted.</summary>
    Messages,
}

/// <summary>An amount of a <see cref="QuotaResource"/>.</summary>
/// <param name="RecordCount">The number of records.</param>
/// <param name="MemoryBytes">The estimated memory that the records use.</param>
public readonly record struct QuotaUsage(long RecordCount, long MemoryBytes)
{
    internal QuotaUsage Plus(QuotaUsage other) => new(RecordCount + other.RecordCount, MemoryBytes + other.MemoryBytes);

    internal QuotaUsage Minus(QuotaUsage other) =>
        new(RecordCount - other.RecordCount, MemoryBytes - other.MemoryBytes);
}

/// <summary>Estimates how much memory each kind of record uses on a 64-bit runtime.</summary>
/// <remarks>
/// These estimates decide whether a command is rejected, so they must be equal on all members. They depend only on
/// what is in the snapshot, and changing one requires a new feature level. <c>QuotaTests</c> compares them with
/// measurements.
/// </remarks>
internal static class MemoryFootprint
{
    /// <summary>The longest encoding of the three numbers and the owner that follow the text of a key.</summary>
    private const int IdempotencyKeyMetadataBytes = 32;

    public static QuotaUsage PerSession => new(1, 256);

    /// <summary>The object that holds a part of a checkpoint. Its bytes count as <see cref="ForMessages"/>.</summary>
    public static QuotaUsage PerCheckpointPart => new(0, 48);

    public static QuotaUsage ForSequence(int nameLength) => new(1, 640 + (2 * nameLength));

    public static QuotaUsage ForIdempotencyKey(int keyLength) => new(1, 56 + IdempotencyKeyMetadataBytes + keyLength);

    public static QuotaUsage ForStoredResponse(int recordLength) => new(1, 40 + recordLength);

    public static QuotaUsage ForTopic(int nameLength) => new(1, 2400 + (4 * nameLength));

    public static QuotaUsage ForConsumer(int nameLength) => new(1, 96 + (2 * nameLength));

    public static QuotaUsage ForMessages(long bytes) => new(0, bytes);

    public static QuotaUsage ForRegister(int nameLength) => new(0, 1024 + (2 * nameLength));

    public static QuotaUsage ForNumberFormat(int nameLength, int formatLength) =>
        new(0, 512 + (2 * nameLength) + (8 * formatLength));

    public static QuotaUsage ForRegisterPeriod(int nameLength) => new(0, 640 + (2 * nameLength));

    public static QuotaUsage ForIssuedNumbers(long count, int keyLength) => new(count, count * (32 + keyLength));

    public static QuotaUsage ForVoidedNumber(int nameLength, int reasonLength) =>
        new(0, 160 + (2 * (nameLength + reasonLength)));
}
