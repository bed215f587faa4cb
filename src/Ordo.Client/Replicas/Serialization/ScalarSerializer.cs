using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Numerics;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Ordo.Client;

/// <summary>
/// Serializes simple .NET types, such as strings and dates. It writes each as one JSON value, never as a JSON object.
/// </summary>
[RequiresUnreferencedCode(ReplicaFactory.ReflectionWarning)]
[RequiresDynamicCode(ReplicaFactory.ReflectionWarning)]
internal static class ScalarSerializer
{
    private static readonly Dictionary<string, StringComparer> StringComparersByName = new()
    {
        [nameof(StringComparer.Ordinal)] = StringComparer.Ordinal,
        [nameof(StringComparer.OrdinalIgnoreCase)] = StringComparer.OrdinalIgnoreCase,
    };

    private static readonly JsonSerializerOptions JsonOptions = new()
    {
        NumberHandling = JsonNumberHandling.AllowNamedFloatingPointLiterals,
        Converters =
        {
            new LosslessStringConverter(),
            new DelegateConverter<char>(value => value.ToString(), char.Parse),
            new EnumNameConverter(),
            new DateTimeConverter(),
            new DateTimeOffsetConverter(),
            new DelegateConverter<BigInteger>(
                value => value.ToString(CultureInfo.InvariantCulture),
                text => BigInteger.Parse(text, CultureInfo.InvariantCulture)
            ),
            new DelegateConverter<JsonElement>(FormatJsonElement, text =>
                text == "" ? default : JsonElement.Parse(text)
            ),
            new DelegateConverter<StringBuilder>(value => value.ToString(), text => new StringBuilder(text)),
            new DelegateConverter<StringComparer>(FormatStringComparer, name => StringComparersByName[name]),
            new DelegateConverter<ReferenceEqualityComparer>(_ => "", _ => ReferenceEqualityComparer.Instance),
            new DelegateConverter<Lock>(_ => "", _ => new Lock()),
        },
    };

    public static IReadOnlySet<Type> SupportedTypes { get; } =
        new HashSet<Type>([
            .. new[] { typeof(bool), typeof(char), typeof(string), typeof(StringBuilder), typeof(byte[]) },
            .. new[] { typeof(sbyte), typeof(short), typeof(int), typeof(long), typeof(Int128), typeof(BigInteger) },
            .. new[] { typeof(byte), typeof(ushort), typeof(uint), typeof(ulong), typeof(UInt128) },
            .. new[] { typeof(Half), typeof(float), typeof(double), typeof(decimal) },
            .. new[] { typeof(DateTime), typeof(DateTimeOffset), typeof(DateOnly), typeof(TimeOnly), typeof(TimeSpan) },
            .. new[] { typeof(Guid), typeof(Uri), typeof(Version), typeof(JsonElement) },
            .. new[] { typeof(StringComparer), typeof(ReferenceEqualityComparer), typeof(Lock) },
        ]);

    public static bool IsMutable(Type type) =>
        type == typeof(byte[]) || type == typeof(StringBuilder) || type == typeof(Lock);

    public static void Write(Utf8JsonWriter writer, object value, Type type) =>
        JsonSerializer.Serialize(writer, value, type, JsonOptions);

    /// <exception cref="JsonException">The type cannot hold the saved value.</exception>
    public static object? Read(JsonElement json, Type type)
    {
        var value = json.Deserialize(type, JsonOptions);
        var mayBeRounded = value is Half or float or double or decimal;
        if (mayBeRounded && !JsonElement.DeepEquals(json, JsonSerializer.SerializeToElement(value, type, JsonOptions)))
        {
            throw new JsonException($"The number {json} would be rounded.");
        }

        return value;
    }

    /// <summary>Compares two scalars, including details that their own <c>Equals</c> ignores.</summary>
    public static bool AreEqual(object left, object right) =>
        (left, right) switch
        {
            (DateTime a, DateTime b) => a == b && a.Kind == b.Kind,
            (DateTimeOffset a, DateTimeOffset b) => a.EqualsExact(b),
            (decimal a, decimal b) => a == b && a.Scale == b.Scale,
            (Uri a, Uri b) => a.OriginalString == b.OriginalString,
            (byte[] a, byte[] b) => a.AsSpan().SequenceEqual(b),
            (StringBuilder a, StringBuilder b) => a.Equals(b),
            (JsonElement a, JsonElement b) => FormatJsonElement(a) == FormatJsonElement(b),
            (Lock, Lock) => true,
            _ => left.Equals(right),
        };

    private static string FormatJsonElement(JsonElement value) =>
        value.ValueKind == JsonValueKind.Undefined ? "" : value.GetRawText();

    private static string FormatStringComparer(StringComparer comparer) =>
        StringComparersByName.FirstOrDefault(known => known.Value.Equals(comparer)).Key
        ?? throw new NotSupportedException("Only the ordinal string comparers are supported.");

    [RequiresUnreferencedCode(ReplicaFactory.ReflectionWarning)]
    [RequiresDynamicCode(ReplicaFactory.ReflectionWarning)]
    private sealed class DelegateConverter<T>(Func<T, string> format, Func<string, T> parse) : JsonConverter<T>
    {
        public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            parse(JsonSerializer.Deserialize<string>(ref reader, options)!);

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
            JsonSerializer.Serialize(writer, format(value), options);
    }

    /// <summary>
    /// Writes a string. UTF-8 cannot represent an unpaired surrogate, so a string that contains one is written as an
    /// array of UTF-16 code units.
    /// </summary>
    [RequiresUnreferencedCode(ReplicaFactory.ReflectionWarning)]
    [RequiresDynamicCode(ReplicaFactory.ReflectionWarning)]
    private sealed class LosslessStringConverter : JsonConverter<string>
    {
        public override string? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            reader.TokenType == JsonTokenType.StartArray
                ? string.Concat(JsonSerializer.Deserialize<ushort[]>(ref reader, options)!.Select(unit => (char)unit))
                : reader.GetString();

        public override void Write(Utf8JsonWriter writer, string value, JsonSerializerOptions options)
        {
            // Enumerating runes yields the replacement character for an unpaired surrogate.
            var hasSurrogates = value.AsSpan().ContainsAnyInRange('\uD800', '\uDFFF');
            if (hasSurrogates && value.EnumerateRunes().Contains(Rune.ReplacementChar))
            {
                JsonSerializer.Serialize(writer, value.Select(unit => (ushort)unit), options);
            }
            else
            {
                writer.WriteStringValue(value);
            }
        }
    }
}
