namespace Ordo.StateMachine;

/// <summary>A part of the state that has its own quota, so that exhausting it does not affect the others.</summary>
public enum Resource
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

/// <summary>An amount of a <see cref="Resource"/>.</summary>
/// <param name="Count">The number of records.</param>
/// <param name="Bytes">The estimated memory that the records use.</param>
public readonly record struct Usage(long Count, long Bytes)
{
    internal Usage Plus(Usage other) => new(Count + other.Count, Bytes + other.Bytes);

    internal Usage Minus(Usage other) => new(Count - other.Count, Bytes - other.Bytes);
}

/// <summary>Estimates how much memory each kind of record uses on a 64-bit runtime.</summary>
/// <remarks>
/// These estimates decide whether a command is rejected, so they must be equal on all members. They depend only on
/// what is in the snapshot, and changing one requires a new feature level. <c>QuotaTests</c> compares them with
/// measurements.
/// </remarks>
internal static class Footprint
{
    /// <summary>The longest encoding of the three numbers and the owner that follow the text of a key.</summary>
    private const int KeyFieldBytes = 32;

    public static Usage Session => new(1, 256);

    /// <summary>The object that holds a part of a checkpoint. Its bytes count as <see cref="Messages"/>.</summary>
    public static Usage CheckpointPart => new(0, 48);

    public static Usage Sequence(int nameLength) => new(1, 640 + (2 * nameLength));

    public static Usage Key(int keyLength) => new(1, 56 + KeyFieldBytes + keyLength);

    public static Usage Response(int recordLength) => new(1, 40 + recordLength);

    public static Usage Topic(int nameLength) => new(1, 2400 + (4 * nameLength));

    public static Usage Consumer(int nameLength) => new(1, 96 + (2 * nameLength));

    public static Usage Messages(long bytes) => new(0, bytes);

    public static Usage Register(int nameLength) => new(0, 1024 + (2 * nameLength));

    public static Usage Format(int nameLength, int formatLength) => new(0, 512 + (2 * nameLength) + (8 * formatLength));

    public static Usage Period(int nameLength) => new(0, 640 + (2 * nameLength));

    public static Usage Numbers(long count, int keyLength) => new(count, count * (32 + keyLength));

    public static Usage Void(int nameLength, int reasonLength) => new(0, 160 + (2 * (nameLength + reasonLength)));
}
