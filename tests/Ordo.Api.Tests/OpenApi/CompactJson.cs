using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Ordo.Api.Tests.OpenApi;

/// <summary>Writes JSON with little white space, but with enough lines for a readable diff.</summary>
internal static class CompactJson
{
    private const int MaxInlineLength = 240;

    private static readonly JsonSerializerOptions Options = new()
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    /// <summary>Formats a document without the properties that are null or an empty string.</summary>
    public static string Format(JsonNode document) => Format(document, "") + "\n";

    private static string Format(JsonNode node, string indent) =>
        node switch
        {
            JsonObject properties => $"{{{Join(FormatProperties(properties, indent + " "), indent)}}}",
            JsonArray items => $"[{Join([.. items.Select(item => Format(item!, indent + " "))], indent)}]",
            _ => JsonSerializer.Serialize(node, Options),
        };

    private static List<string> FormatProperties(JsonObject properties, string indent) =>
        [
            .. properties
                .Where(property => property.Value is not null && !JsonNode.DeepEquals(property.Value, ""))
                .Select(property => $"\"{property.Key}\":{Format(property.Value!, indent)}"),
        ];

    private static string Join(List<string> items, string indent) =>
        items.Sum(item => item.Length) <= MaxInlineLength
            ? string.Join(',', items)
            : string.Join(',', items.Select(item => $"\n{indent} {item}")) + $"\n{indent}";
}
