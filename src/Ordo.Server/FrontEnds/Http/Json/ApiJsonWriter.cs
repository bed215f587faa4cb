using System.Buffers;
using System.Collections;
using System.Globalization;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Unicode;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Duration = Google.Protobuf.WellKnownTypes.Duration;
using Timestamp = Google.Protobuf.WellKnownTypes.Timestamp;

namespace Ordo.Server.Json;

/// <summary>Writes messages by the rules of <see cref="ApiJson"/>.</summary>
internal sealed class ApiJsonWriter(IBufferWriter<byte> output, Int64Form int64Form) : IDisposable
{
    private const long MaxSafeInteger = (1L << 53) - 1;

    /// <summary>
    /// Long values are written in segments of this length. For a whole string, the JSON library rents one buffer for
    /// the worst case, so a message of 1 MB would hold 32 MiB until the client has read it.
    /// </summary>
    private const int SegmentLength = 64;

    /// <summary>The typical size of a field's name, its punctuation, and a number or time.</summary>
    private const int FieldBytes = 32;

    private const int MaxReusedBufferBytes = 64 * 1024;

    /// <summary>Data with these control characters is not text.</summary>
    private static readonly SearchValues<byte> BinaryBytes = SearchValues.Create([
        .. Enumerable.Range(0, ' ').Append(0x7F).Except(['\t', '\n', '\r']).Select(code => (byte)code),
    ]);

    /// <summary>The JSON library asks for over 4 KiB even for a short line, so each thread reuses a buffer.</summary>
    private static readonly ThreadLocal<ArrayBufferWriter<byte>> LineBuffer = new(() => new(MaxReusedBufferBytes));

    /// <remarks>Relaxed escaping is safe, because the JSON is never embedded in HTML.</remarks>
    public Utf8JsonWriter Json { get; } =
        new(output, new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping, SkipValidation = true });

    /// <summary>
    /// Returns whether a reader that uses doubles, such as JavaScript or jq, can tell an integer from its neighbors.
    /// </summary>
    public static bool IsSafeInteger(Int128 value) => Int128.Abs(value) <= MaxSafeInteger;

    /// <summary>Returns a message as one line.</summary>
    public static string Format(IMessage message)
    {
        var buffer = LineBuffer.Value!;
        buffer.ResetWrittenCount();
        Write(buffer, message, Int64Form.Safe);
        if (buffer.Capacity > MaxReusedBufferBytes)
        {
            LineBuffer.Value = new(MaxReusedBufferBytes);
        }

        return Encoding.UTF8.GetString(buffer.WrittenSpan);
    }

    /// <summary>Writes a message, and returns its size in bytes.</summary>
    public static long Write(IBufferWriter<byte> output, IMessage message, Int64Form int64Form)
    {
        using var writer = new ApiJsonWriter(output, int64Form);
        writer.WriteValue(message);
        writer.Json.Flush();
        return writer.Json.BytesCommitted;
    }

    /// <summary>Estimates the size of a value as JSON, without the memory that writing it takes.</summary>
    /// <remarks>Escaping turns a character into six bytes at most, and triples the UTF-8 of text at most.</remarks>
    public static long EstimateBytes(object? value) =>
        value switch
        {
            string text => text.AsSpan().ContainsAnyExceptInRange(' ', '~') ? 6L * text.Length : text.Length,
            ByteString data => Ascii.IsValid(data.Span) ? data.Length * 4L / 3 : data.Length * 3L,
            IDictionary map => EstimateBytes(map.Keys) + EstimateBytes(map.Values),
            ICollection items => items.Cast<object>().Sum(EstimateBytes),
            IMessage message and not (Duration or Timestamp) => EstimateFieldBytes(message),
            _ => 0,
        };

    /// <summary>Writes the name and value of a field, unless it is absent.</summary>
    public void WriteField(IMessage message, FieldDescriptor field)
    {
        var value = field.HasPresence && !field.Accessor.HasValue(message) ? null : field.Accessor.GetValue(message);
        switch (value)
        {
            case null when ApiJson.IsNullIfUnset(field):
                Json.WriteNull(field.JsonName);
                break;
            case null:
            case Enum when (int)value == 0:
            case IList { Count: 0 } when ApiJson.IsAbsentIfEmpty(field):
                break;
            case ByteString data:
                WriteBytes(field.JsonName, data.Span);
                break;
            default:
                Json.WritePropertyName(field.JsonName);
                WriteValue(value);
                break;
        }
    }

    public void WriteValue(object value)
    {
        switch (value)
        {
            case string text:
                WriteString(text);
                break;
            case long signed when IsQuoted(signed):
            case ulong unsigned when IsQuoted(unsigned):
                Json.WriteStringValue(Convert.ToString(value, CultureInfo.InvariantCulture));
                break;
            case int or uint or long:
                Json.WriteNumberValue(Convert.ToInt64(value, CultureInfo.InvariantCulture));
                break;
            case ulong number:
                Json.WriteNumberValue(number);
                break;
            case double number:
                Json.WriteNumberValue(number);
                break;
            case bool flag:
                Json.WriteBooleanValue(flag);
                break;
            case Enum choice:
                Json.WriteStringValue(ApiJson.GetName(choice));
                break;
            case Duration duration:
                Json.WriteStringValue(TimeText.Format(duration));
                break;
            case Timestamp time:
                Json.WriteStringValue(TimeText.Format(time));
                break;
            case IDictionary map:
                WriteMap(map);
                break;
            case IList items:
                WriteList(items);
                break;
            default:
                WriteObject((IMessage)value);
                break;
        }
    }

    public void Dispose() => Json.Dispose();

    private static long EstimateFieldBytes(IMessage message)
    {
        long bytes = 0;
        foreach (var field in ApiJson.GetFields(message.Descriptor))
        {
            // Reading a field through reflection is slow, and the size of a number does not matter.
            var canBeLong = field.FieldType is FieldType.String or FieldType.Bytes or FieldType.Message;
            bytes += FieldBytes + (canBeLong ? EstimateBytes(field.Accessor.GetValue(message)) : 0);
        }

        return bytes;
    }

    private bool IsQuoted(Int128 value) =>
        int64Form == Int64Form.AlwaysString || (int64Form == Int64Form.Safe && !IsSafeInteger(value));

    private void WriteObject(IMessage message)
    {
        Json.WriteStartObject();
        foreach (var field in ApiJson.GetFields(message.Descriptor))
        {
            WriteField(message, field);
        }

        Json.WriteEndObject();
    }

    private void WriteMap(IDictionary map)
    {
        Json.WriteStartObject();
        foreach (DictionaryEntry entry in map)
        {
            Json.WritePropertyName((string)entry.Key);
            WriteValue(entry.Value!);
        }

        Json.WriteEndObject();
    }

    private void WriteList(IList items)
    {
        Json.WriteStartArray();
        foreach (var item in items)
        {
            WriteValue(item);
        }

        Json.WriteEndArray();
    }

    private void WriteString(ReadOnlySpan<char> text)
    {
        while (text.Length > SegmentLength)
        {
            Json.WriteStringValueSegment(text[..SegmentLength], isFinalSegment: false);
            text = text[SegmentLength..];
        }

        Json.WriteStringValueSegment(text, isFinalSegment: true);
    }

    private void WriteBytes(string name, ReadOnlySpan<byte> data)
    {
        if (data.ContainsAny(BinaryBytes) || !Utf8.IsValid(data))
        {
            Json.WriteBase64String(name + ApiJson.Base64Suffix, data);
            return;
        }

        Json.WritePropertyName(name);
        WriteString(Encoding.UTF8.GetString(data));
    }
}
