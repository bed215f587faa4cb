using System.Text.Json;

namespace Ordo.Client;

/// <summary>
/// Finds two losses that System.Text.Json does not report when it reads a command of another version. A narrower type
/// rounds a number, and a set drops the duplicates of a list.
/// </summary>
/// <remarks>
/// Other differences are legitimate. For example, the reader may have added an optional property, and a hash set may
/// have another order in each process.
/// </remarks>
internal static class JsonLossDetector
{
    /// <summary>The serializer has already accepted the JSON under the application's limits.</summary>
    private static readonly JsonDocumentOptions DocumentOptions = new()
    {
        MaxDepth = int.MaxValue,
        AllowTrailingCommas = true,
        CommentHandling = JsonCommentHandling.Skip,
    };

    /// <param name="sent">The JSON of a command.</param>
    /// <param name="restored">The JSON that this version writes for the command that it has read.</param>
    /// <exception cref="JsonException">Data was lost at the exception's path.</exception>
    public static void ThrowIfLost(ReadOnlySpan<byte> sent, ReadOnlySpan<byte> restored)
    {
        if (sent.SequenceEqual(restored))
        {
            return;
        }

        var restoredByPath = GroupByPath(restored);
        foreach (var values in GroupByPath(sent))
        {
            if (FindLoss([.. values], [.. restoredByPath[values.Key]]) is { } loss)
            {
                throw new JsonException(loss, values.Key, lineNumber: null, bytePositionInLine: null);
            }
        }
    }

    private static string? FindLoss(JsonElement[] sent, JsonElement[] restored)
    {
        if (sent.Length != restored.Length)
        {
            return null;
        }

        if (CountItems(restored) < CountItems(sent))
        {
            return "The collection would lose items.";
        }

        var (sentNumbers, restoredNumbers) = (GetNumbers(sent), GetNumbers(restored));
        var isRounded = sentNumbers.Count == restoredNumbers.Count && !sentNumbers.SequenceEqual(restoredNumbers);
        var hasOverflowed = restored.Count(IsInfinity) > sent.Count(IsInfinity);
        return isRounded || hasOverflowed ? "The number would change." : null;
    }

    private static bool IsInfinity(JsonElement value) =>
        value.ValueKind == JsonValueKind.String && value.GetString() is "Infinity" or "-Infinity";

    /// <summary>Counts the items of all arrays, or returns null if there is no array.</summary>
    private static int? CountItems(JsonElement[] values)
    {
        var arrays = Array.FindAll(values, value => value.ValueKind == JsonValueKind.Array);
        return arrays.Length == 0 ? null : arrays.Sum(array => array.GetArrayLength());
    }

    private static List<string> GetNumbers(JsonElement[] values) =>
        [
            .. values
                .Where(value => value.ValueKind == JsonValueKind.Number)
                .Select(GetSignificantDigits)
                .Order(StringComparer.Ordinal),
        ];

    /// <summary>Returns the digits that rounding changes. They are "15" for both 150.0 and 1.5E+2.</summary>
    private static string GetSignificantDigits(JsonElement number)
    {
        var mantissa = number.GetRawText().Split('e', 'E')[0];
        return string.Concat(mantissa.Where(char.IsAsciiDigit)).Trim('0');
    }

    /// <summary>Groups all values by their path. The items of an array share one path.</summary>
    private static ILookup<string, JsonElement> GroupByPath(ReadOnlySpan<byte> json) =>
        Flatten("$", JsonElement.Parse(json, DocumentOptions)).ToLookup(entry => entry.Path, entry => entry.Value);

    private static IEnumerable<(string Path, JsonElement Value)> Flatten(string path, JsonElement value)
    {
        var descendants = value.ValueKind switch
        {
            JsonValueKind.Object => value
                .EnumerateObject()
                .SelectMany(child => Flatten($"{path}.{child.Name}", child.Value)),
            JsonValueKind.Array => FlattenItems($"{path}[*]", value),
            _ => [],
        };
        return descendants.Prepend((path, value));
    }

    private static IEnumerable<(string Path, JsonElement Value)> FlattenItems(string path, JsonElement array) =>
        array.EnumerateArray().SelectMany(item => Flatten(path, item));
}
