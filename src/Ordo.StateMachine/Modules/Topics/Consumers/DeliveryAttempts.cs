using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>A consumer's report about its attempts to handle one message.</summary>
/// <param name="Error">Why the last attempt failed, or empty if that attempt has not ended.</param>
public readonly record struct DeliveryAttempts(int Count, string Error)
{
    public const int MaxErrorLength = 256;

    public static DeliveryAttempts None { get; } = new(Count: 0, Error: "");

    /// <summary>Shortens a long error, because its length must not keep a consumer from reporting a failure.</summary>
    public static DeliveryAttempts WithTruncatedError(int count, string error) =>
        new(count, error.Length <= MaxErrorLength ? error : $"{error[..(MaxErrorLength - 1)]}…");

    internal static DeliveryAttempts Read(ref ByteReader reader) =>
        new(reader.ReadBoundedVarInt32(int.MaxValue), reader.ReadString());

    internal string? Validate() =>
        Count >= 0 && Error.Length <= MaxErrorLength
            ? null
            : $"The number of attempts must be 0 or more, and the error must have at most {MaxErrorLength} characters.";

    internal void WriteTo(ByteWriter writer)
    {
        writer.WriteVarUInt64((ulong)Count);
        writer.WriteString(Error);
    }
}
