using System.Text;
using System.Text.Json.Nodes;

namespace Ordo.FaultInjector.Hostile;

/// <summary>Derives targets from the OpenAPI document, which includes the routes for health and metrics.</summary>
internal sealed class HttpTargets(JsonNode document, FieldValues values)
{
    public const string OpenApiPath = "/openapi/v1.json";

    /// <summary>A longer list would not fit in the request line.</summary>
    private const int MaxQueryElements = 500;

    private static readonly string[] UndocumentedPaths = [OpenApiPath, "/", "/console/app.js", "/missing"];

    /// <summary>These fields exclude others that a request has, such as dataBase64, create and offset.</summary>
    private static readonly string[] Alternatives =
    [
        "data",
        "update",
        "delete",
        "check",
        "last",
        "since",
        "oldest",
        "enqueue",
        "unused",
        "omitted",
    ];

    public static IEnumerable<Target> List(string openApi)
    {
        var document = JsonNode.Parse(openApi)!;
        var documented =
            from path in document["paths"]!.AsObject()
            from method in path.Value!.AsObject()
            select Create(method.Key, path.Key, method.Value!);
        return documented.Concat(UndocumentedPaths.Select(path => Create("get", path, new JsonObject())));

        Target Create(string method, string path, JsonNode operation)
        {
            var words = path.Split(['/', '{', '}'], StringSplitOptions.RemoveEmptyEntries).Where(word => word != "v1");
            var name = string.Join('.', ["http", method, .. words]);
            return new Target(name, values => new HttpTargets(document, values).Encode(method, path, operation));
        }
    }

    /// <summary>A duration has no format in the document, so only its example identifies it.</summary>
    private static bool IsDuration(JsonNode schema) => (string?)schema["example"] == "30s";

    private JsonNode Resolve(JsonNode node) =>
        (string?)(node["allOf"]?[0] ?? node)["$ref"] is { } reference
            ? reference.Split('/').Skip(1).Aggregate(document, (parent, name) => parent[name]!)
            : node;

    private HttpPayload Encode(string method, string path, JsonNode operation)
    {
        var content = operation["requestBody"]?["content"]?.AsObject().First();
        var body = content?.Key switch
        {
            null => new byte[values.Mutation.UnknownBytes],
            "application/json" => CreateJsonBody(content.Value.Value!["schema"]!),
            _ => values.Data,
        };
        return new HttpPayload(body, HttpMethod.Parse(method), CreateUrl(path, operation), content?.Key);
    }

    private string CreateUrl(string path, JsonNode operation)
    {
        List<string> query = [];
        foreach (var parameter in (operation["parameters"]?.AsArray() ?? []).Select(node => Resolve(node!)))
        {
            var name = (string)parameter["name"]!;
            var isRequired = (bool?)parameter["required"] ?? false;
            var value = CreateJson(name, parameter["schema"]!, isRequired)?.Trim('"', '[', ']');
            switch ((string?)parameter["in"])
            {
                case "path":
                    path = path.Replace($"{{{name}}}", value?.TrimStart('/'), StringComparison.Ordinal);
                    break;
                case "query" when !string.IsNullOrEmpty(value):
                    query.AddRange(value.Split(',').Take(MaxQueryElements).Select(element => $"{name}={element}"));
                    break;
            }
        }

        return $"{path}?{string.Join('&', query)}".TrimEnd('?');
    }

    private byte[] CreateJsonBody(JsonNode schema)
    {
        var json = CreateJson("", schema, isRequired: true)!;
        if (values.Mutation.UnknownBytes > 0)
        {
            var arrays = Encoding.UTF8.GetString(values.CreateUnknownGroups([.. "["u8], [.. "0],"u8]));
            var separator = json == "{}" ? "" : ",";
            json = $"{json[..^1]}{separator}\"unknown\":[{arrays}0]}}";
        }

        return Encoding.UTF8.GetBytes(json);
    }

    /// <summary>Returns the JSON for a field, or null to omit it. No value has characters that need escaping.</summary>
    private string? CreateJson(string field, JsonNode schema, bool isRequired)
    {
        if (values.Omits(field) || Alternatives.Contains(field))
        {
            return null;
        }

        schema = Resolve(schema);
        return (string?)schema["type"] switch
        {
            "object" => CreateObject(schema) is var json && (json != "{}" || isRequired) ? json : null,
            "array" => $"[{string.Join(',', CreateElements(field, Resolve(schema["items"]!)))}]",
            "boolean" => isRequired || values.GetFlag(field) ? "true" : null,
            "integer" => values.GetNumber(field)?.ToString() ?? (isRequired ? "1" : null),
            _ when (string?)schema["format"] == "byte" => $"\"{Convert.ToBase64String(values.Data)}\"",
            _ when schema["enum"] is JsonArray names => Choose(field, names).FirstOrDefault(),
            _ when IsDuration(schema) => values.GetSeconds(field) is { } seconds ? $"\"{seconds}s\"" : null,
            _ when values.GetText(field) is { } text => $"\"{text}\"",
            _ => isRequired ? "\"1\"" : null,
        };
    }

    private IEnumerable<string> CreateElements(string field, JsonNode schema)
    {
        if (values.Mutation.TinyValueCount > 0)
        {
            var tinyValue = (string?)schema["type"] switch
            {
                "object" => "{}",
                "integer" => "1",
                _ => "\"\"",
            };
            return Enumerable.Repeat(tinyValue, values.Mutation.TinyValueCount);
        }

        return schema["enum"] is JsonArray names
            ? Choose(field, names)
            : values.CreateList(() => CreateJson(field, schema, isRequired: true)!);
    }

    private IEnumerable<string> Choose(string field, JsonArray names) =>
        values.Choose(field, names.GetValues<string>()).Select(name => $"\"{name}\"");

    private string CreateObject(JsonNode schema)
    {
        var required = schema["required"]?.AsArray().GetValues<string>() ?? [];
        var properties =
            from property in schema["properties"]?.AsObject() ?? []
            let json = CreateJson(property.Key, property.Value!, required.Contains(property.Key))
            where json is not null
            select $"\"{property.Key}\":{json}";
        return $"{{{string.Join(',', properties)}}}";
    }
}
