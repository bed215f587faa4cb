using System.Collections;
using System.Globalization;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Ordo.Server.Json;
using Duration = Google.Protobuf.WellKnownTypes.Duration;
using Timestamp = Google.Protobuf.WellKnownTypes.Timestamp;

namespace Ordo.Server.Http;

/// <summary>Parses and sets one field of a request, wherever in the HTTP request its value comes from.</summary>
/// <remarks>Only the type is checked here. The operation checks the limits of the field.</remarks>
internal static class FieldBinder
{
    /// <summary>Whether a value of the field is a nested object, and therefore has no text form.</summary>
    public static bool IsObject(FieldDescriptor field) =>
        field.FieldType == FieldType.Message && !field.Is<Duration>() && !field.Is<Timestamp>();

    public static IMessage CreateMessage(MessageDescriptor type) => type.Parser.ParseFrom(ReadOnlySpan<byte>.Empty);

    /// <exception cref="BindingException">The text is not a value of the field.</exception>
    public static object Parse(FieldDescriptor field, string text)
    {
        object? value = field.FieldType switch
        {
            // An empty value usually comes from an unset variable. It must not silently count as absent.
            FieldType.String => text.Length == 0 && field.HasPresence ? null : text,
            FieldType.Bytes => ByteString.CopyFromUtf8(text),
            FieldType.Bool => text is "true" or "false" ? text == "true" : null,
            FieldType.Int32 => (int?)ParseNumber(text, int.MaxValue),
            FieldType.UInt32 => (uint?)ParseNumber(text, int.MaxValue),
            FieldType.Int64 => ParseNumber(text),
            FieldType.UInt64 => (ulong?)ParseNumber(text),
            FieldType.Enum => ApiJson
                .GetValues(field.EnumType)
                .FirstOrDefault(choice => ApiJson.GetName(choice) == text),
            _ when field.Is<Duration>() => DurationParser.Parse(text),
            _ when field.Is<Timestamp>() => TimeText.ParseTime(text),
            _ => null,
        };
        return value ?? throw InvalidValue(field, text);
    }

    /// <summary>Parses digits without a sign. No request has a negative number.</summary>
    public static long? ParseNumber(string? text, long max = long.MaxValue) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number <= max
            ? number
            : null;

    /// <summary>Sets a field, or appends to it if it is a list.</summary>
    /// <param name="wasSent">Whether the client has sent the current value, even if it is the default.</param>
    /// <exception cref="BindingException">The value contradicts another part of the request.</exception>
    public static void Set(IMessage message, FieldDescriptor field, object value, bool wasSent = false)
    {
        var current = field.Accessor.GetValue(message);
        if (current is IList list)
        {
            list.Add(value);
            return;
        }

        if (field.RealContainingOneof?.Accessor.GetCaseFieldDescriptor(message) is { } other && other != field)
        {
            throw BindingException.Invalid($"Send either '{other.JsonName}' or '{field.JsonName}', but not both.");
        }

        var isSet = field.HasPresence ? field.Accessor.HasValue(message) : wasSent || !IsDefault(current);
        if (isSet && !value.Equals(current))
        {
            throw BindingException.Invalid($"The request has different values for '{field.JsonName}'. Send it once.");
        }

        field.Accessor.SetValue(message, value);
    }

    public static BindingException InvalidValue(FieldDescriptor field, string text) =>
        BindingException.InvalidValue(field.JsonName, text, DescribeAllowedValues(field));

    private static bool IsDefault(object value) =>
        value is "" or false or 0 or 0U or 0L or 0UL or ByteString { IsEmpty: true }
        || (value is Enum && (int)value == 0);

    private static string DescribeAllowedValues(FieldDescriptor field) =>
        field.FieldType switch
        {
            FieldType.String when field.HasPresence => "a string that is not empty",
            FieldType.String or FieldType.Bytes => "a string",
            FieldType.Bool => "true or false",
            FieldType.Int32 or FieldType.UInt32 => "a whole number without a sign, below 2^31",
            FieldType.Int64 or FieldType.UInt64 => "a whole number without a sign, below 2^63",
            FieldType.Enum => $"one of {string.Join(", ", ApiJson.GetValues(field.EnumType).Select(ApiJson.GetName))}",
            _ when field.Is<Duration>() => "a duration such as 500ms, 30s, 5m, 2h or 7d",
            _ when field.Is<Timestamp>() => "a time such as 2026-12-31T08:00:00Z",
            _ =>
                $"an object with the fields {string.Join(", ", ApiJson.GetFields(field.MessageType).Select(inner => inner.JsonName))}",
        };
}
