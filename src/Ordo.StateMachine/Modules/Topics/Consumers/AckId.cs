using System;
using System.Globalization;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// Identifies a delivered message, so that its consumer can acknowledge it. Clients see an opaque text.
/// </summary>
/// <param name="Epoch">The <see cref="ConsumerCursor.Epoch"/> of the cursor that the message was read with.</param>
/// <param name="Offset">The offset of the message. For a replayed dead letter, it is in the dead-letter topic.</param>
public readonly record struct AckId(ulong Epoch, long Offset)
{
    /// <summary>Parses the result of <see cref="ToString"/>. Any other text yields an invalid ID.</summary>
    public static AckId ParseOrDefault(string text)
    {
        var separator = text.IndexOf('.', StringComparison.Ordinal);
        var culture = CultureInfo.InvariantCulture;
        return
            separator > 0
            && ulong.TryParse(text.AsSpan(0, separator), NumberStyles.AllowHexSpecifier, culture, out var epoch)
            && long.TryParse(text.AsSpan(separator + 1), NumberStyles.None, culture, out var offset)
            ? new AckId(epoch, offset)
            : default;
    }

    /// <summary>Returns an error message, or null if the ID is valid.</summary>
    public string? Validate() =>
        Epoch != 0 && Offset is > 0 and < long.MaxValue
            ? null
            : "Invalid ack ID. Send the ack ID of a message that you have fetched for this consumer.";

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Epoch:x}.{Offset}");

    internal static AckId Read(ref ByteReader reader) => new(reader.ReadVarUInt64(), reader.ReadVarInt64());

    internal void WriteTo(ByteWriter writer)
    {
        writer.WriteVarUInt64(Epoch);
        writer.WriteVarInt64(Offset);
    }
}
