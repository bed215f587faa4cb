using System.Text.Json.Nodes;

namespace Ordo.Api.Tests.OpenApi;

/// <summary>The generated OpenAPI document. A test checks that the committed file equals it.</summary>
internal sealed class OpenApiDocument
{
    private readonly JsonNode _root = JsonNode.Parse(Text)!;

    public static string Text { get; } = OpenApiGenerator.Generate();

    public JsonObject Schemas => _root["components"]!["schemas"]!.AsObject();

    public IEnumerable<(string Method, string Path, JsonNode Definition)> Operations =>
        from path in _root["paths"]!.AsObject()
        from method in path.Value!.AsObject()
        select (method.Key.ToUpperInvariant(), path.Key, method.Value!);

    public string GetTagDescription(string name) =>
        (string)_root["tags"]!.AsArray().Single(tag => (string?)tag!["name"] == name)!["description"]!;

    /// <summary>Returns the component that a node refers to, or else the node itself.</summary>
    public JsonNode Resolve(JsonNode node) =>
        (string?)(node["allOf"]?[0] ?? node)["$ref"] is { } reference
            ? reference.Split('/').Skip(1).Aggregate(_root, (parent, name) => parent[name]!)
            : node;

    /// <summary>Asserts that a value has every required field, and no undocumented field or enum value.</summary>
    public void AssertMatches(JsonNode? value, JsonNode schema)
    {
        var type = Resolve(schema);
        switch (value)
        {
            case null:
                Assert.True((bool?)schema["nullable"], $"{schema.GetPath()} is not nullable.");
                break;
            case JsonArray items:
                Assert.All(items, item => AssertMatches(item, type["items"]!));
                break;
            case JsonObject fields:
                Assert.All(type["required"]?.AsArray() ?? [], name => Assert.NotNull(fields[(string)name!]));
                foreach (var (name, fieldValue) in fields)
                {
                    var property = type["properties"]?[name] ?? type["additionalProperties"];
                    Assert.True(property is not null, $"{type.GetPath()} does not document the field '{name}'.");
                    AssertMatches(fieldValue, property);
                }

                break;
            case JsonValue when type["enum"] is JsonArray choices:
                Assert.Contains((string)value!, choices.GetValues<string>());
                break;
        }
    }
}
