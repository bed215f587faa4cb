using System.Buffers.Text;
using System.ComponentModel.DataAnnotations;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Reflection;
using System.Text.Json;

namespace Ordo.Server.Http;

/// <summary>
/// The allowed values of a request parameter or JSON field. The rule is derived from the C# type and attributes.
/// </summary>
/// <param name="Allowed">Describes the allowed values. Error messages insert this text after the word "Use".</param>
/// <param name="AllowsText">Checks the text of a parameter. It is stricter than ASP.NET Core's conversion.</param>
/// <param name="AllowsJson">Checks the value of a JSON field.</param>
internal sealed record ValueRule(string Allowed, Func<string, bool> AllowsText, Func<JsonElement, bool> AllowsJson)
{
    /// <summary>
    /// Returns the rule for a parameter or field of the given type. Returns null if the type is not a value that a
    /// client sends, as with an injected service.
    /// </summary>
    public static ValueRule? For(Type declaredType, ICustomAttributeProvider? attributes) =>
        (Nullable.GetUnderlyingType(declaredType) ?? declaredType) switch
        {
            var type when type == typeof(long) => Integer(attributes.FindAttribute<IntegerRangeAttribute>() ?? new(0)),
            var type when type == typeof(bool) => new(
                "true or false",
                text => text is "true" or "false",
                json => json.ValueKind is JsonValueKind.True or JsonValueKind.False
            ),
            var type when type == typeof(DateOnly) => Text("a date such as 2026-12-31", IsDate),
            var type when type == typeof(string) && attributes.FindAttribute<NotEmptyAttribute>() is not null => Text(
                "a string that is not empty",
                text => text.Length > 0
            ),
            var type when type == typeof(string) => Text("a string", _ => true),
            var type when type == typeof(string[]) => Json("an array of strings", IsStringArray),
            var type when type == typeof(byte[]) => Text("a Base64 string", text => Base64.IsValid(text)),
            { IsArray: true } type => ObjectArray(type.GetElementType()!),
            var type when type == typeof(Dictionary<string, long>) => Json(
                "an object whose values are whole numbers",
                json =>
                    json.ValueKind == JsonValueKind.Object
                    && json.EnumerateObject().All(entry => IsInteger(entry.Value))
            ),
            _ => null,
        };

    public static bool TryParseNumber(string? text, out long number) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out number);

    private static bool IsDate(string text) =>
        DateOnly.TryParseExact(text, "yyyy-MM-dd", CultureInfo.InvariantCulture, DateTimeStyles.None, out _);

    private static bool IsInteger(JsonElement json) =>
        json.ValueKind == JsonValueKind.Number && json.TryGetInt64(out _);

    private static bool IsStringArray(JsonElement json) =>
        json.ValueKind == JsonValueKind.Array && json.EnumerateArray().All(IsString);

    /// <exception cref="InvalidOperationException">The string contains half of a surrogate pair.</exception>
    private static bool IsString(JsonElement json) =>
        json.ValueKind == JsonValueKind.String && json.GetString() is not null;

    private static ValueRule Integer(IntegerRangeAttribute range) =>
        new(
            $"a whole number from {range.Min} to {range.Max}",
            text => TryParseNumber(text, out var number) && range.Contains(number),
            json => IsInteger(json) && range.Contains(json.GetInt64())
        );

    /// <remarks>An invalid field of an item causes a <see cref="BindingException"/> that names the field.</remarks>
    private static ValueRule ObjectArray(Type itemType)
    {
        var validator = new JsonObjectValidator(RestJson.Options.GetTypeInfo(itemType));
        return Json("an array of objects", json =>
            json.ValueKind == JsonValueKind.Array && json.EnumerateArray().All(AllowsItem)
        );

        bool AllowsItem(JsonElement item)
        {
            if (item.ValueKind != JsonValueKind.Object)
            {
                return false;
            }

            validator.Validate(item);
            return true;
        }
    }

    private static ValueRule Text(string allowed, Func<string, bool> allows) =>
        new(allowed, allows, json => json.ValueKind == JsonValueKind.String && allows(json.GetString()!));

    private static ValueRule Json(string allowed, Func<JsonElement, bool> allows) => new(allowed, _ => false, allows);
}

/// <summary>Limits a whole number. Unlike its base class, it represents 64-bit limits exactly.</summary>
/// <remarks>
/// The range is checked before the value is copied to a protobuf request. There, 0 often means "not set", so an invalid
/// 0 could no longer be detected.
/// </remarks>
[AttributeUsage(AttributeTargets.Property | AttributeTargets.Parameter)]
[UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "The base class only supplies OpenAPI metadata.")]
internal sealed class IntegerRangeAttribute(long min, long max = long.MaxValue)
    : RangeAttribute(
        typeof(long),
        min.ToString(CultureInfo.InvariantCulture),
        max.ToString(CultureInfo.InvariantCulture)
    )
{
    public long Min => min;

    public long Max => max;

    public bool Contains(long number) => number >= Min && number <= Max;
}

/// <summary>Rejects an empty string, which would mean "not set" in protobuf.</summary>
[AttributeUsage(AttributeTargets.Property | AttributeTargets.Parameter)]
[UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "The base class only supplies OpenAPI metadata.")]
internal sealed class NotEmptyAttribute() : MinLengthAttribute(1);
