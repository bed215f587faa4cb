using System.Buffers;
using Google.Protobuf.Reflection;
using static Google.Protobuf.WireFormat;

namespace Ordo.Server.FlowControl;

/// <summary>Estimates the memory that parsing a protobuf message would take, without allocating any.</summary>
/// <remarks>
/// Two bytes on the wire can become an object of a hundred bytes, so the length of a message says little. The wire
/// format is described at https://protobuf.dev/programming-guides/encoding.
/// </remarks>
internal static class ParsedSize
{
    /// <summary>The limit of the estimate.</summary>
    public const long MaxBytes = 16 * 1024 * 1024;

    /// <summary>The size of a nested message, or of the set and list that keep an unknown field.</summary>
    public const int ObjectBytes = 208;

    /// <summary>The size of an empty string or array, and of the reference to it.</summary>
    public const int ValueBytes = 40;

    /// <summary>Returns the estimate, or null if the message is malformed or exceeds <see cref="MaxBytes"/>.</summary>
    /// <param name="type">The type of the message. Null suits any type that has only single, flat fields.</param>
    public static long? Estimate(in ReadOnlySequence<byte> message, MessageDescriptor? type)
    {
        var reader = new SequenceReader<byte>(message);
        long bytes = 0;
        return TryAddMessage(ref reader, message.Length, type, ref bytes) ? bytes : null;
    }

    /// <remarks>No request type contains itself, so the schema bounds the depth of the recursion.</remarks>
    private static bool TryAddMessage(
        ref SequenceReader<byte> reader,
        long end,
        MessageDescriptor? type,
        ref long bytes
    )
    {
        while (reader.Consumed < end && bytes <= MaxBytes)
        {
            if (!TryReadVarint(ref reader, out var tag) || !TryReadLength(ref reader, (uint)tag, out var length))
            {
                return false;
            }

            var field = type?.FindFieldByNumber(GetTagFieldNumber((uint)tag));
            var isDelimited = GetTagWireType((uint)tag) == WireType.LengthDelimited;
            bytes += EstimateField(field, length);
            if (field is not { FieldType: FieldType.Message } || !isDelimited)
            {
                reader.Advance(length);
            }
            else if (!TryAddMessage(ref reader, reader.Consumed + length, field.MessageType, ref bytes))
            {
                return false;
            }
        }

        return reader.Consumed == end && bytes <= MaxBytes;
    }

    private static long EstimateField(FieldDescriptor? field, long length) =>
        field switch
        {
            null => ObjectBytes + (length * sizeof(char)),
            { FieldType: FieldType.Message } => ObjectBytes,
            { FieldType: FieldType.String } => ValueBytes + (length * sizeof(char)),
            { FieldType: FieldType.Bytes } => ValueBytes + length,
            // Each byte of a packed field can be a number. The list grows by doubling, and a command copies it.
            { IsRepeated: true } => Math.Max(length, 1) * 3 * sizeof(long),
            _ => 0,
        };

    /// <summary>Reads the varint that follows a tag, if any, and returns how many bytes of the field remain.</summary>
    private static bool TryReadLength(ref SequenceReader<byte> reader, uint tag, out long length)
    {
        length = 0;
        switch (GetTagWireType(tag))
        {
            case WireType.Varint:
                return TryReadVarint(ref reader, out _);
            case WireType.Fixed32:
                length = sizeof(int);
                break;
            case WireType.Fixed64:
                length = sizeof(long);
                break;
            case WireType.LengthDelimited when TryReadVarint(ref reader, out var declared):
                length = long.CreateSaturating(declared);
                break;
            default:
                return false; // This includes groups, which proto3 does not have.
        }

        return length <= reader.Remaining;
    }

    private static bool TryReadVarint(ref SequenceReader<byte> reader, out ulong value)
    {
        value = 0;
        for (var shift = 0; shift < 64 && reader.TryRead(out var next); shift += 7)
        {
            value |= (ulong)(next & 0x7F) << shift;
            if (next < 0x80)
            {
                return true;
            }
        }

        return false;
    }
}
