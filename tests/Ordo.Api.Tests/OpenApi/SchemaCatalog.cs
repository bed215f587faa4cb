using System.Text.Json.Nodes;
using Google.Protobuf.Reflection;
using Ordo.Server.Json;
using Duration = Google.Protobuf.WellKnownTypes.Duration;
using Timestamp = Google.Protobuf.WellKnownTypes.Timestamp;

namespace Ordo.Api.Tests.OpenApi;

/// <summary>Describes messages by the rules of <see cref="ApiJson"/>, and collects the named schemas.</summary>
/// <remarks>
/// A property is either required or nullable, and never has a default. Otherwise, a generated client would send 0 for
/// a number that the caller has not set, and would return 0 for a number that is absent.
/// </remarks>
internal sealed class SchemaCatalog(JsonNode schemas)
{
    public static JsonObject Scalar(string type, string? format = null) =>
        new() { ["type"] = type, ["format"] = format };

    /// <summary>Returns the comment of a field, and names the other fields that it excludes.</summary>
    public static string? Describe(FieldDescriptor field, IEnumerable<FieldDescriptor> availableFields)
    {
        var choices = field.RealContainingOneof?.Fields.Intersect(availableFields).ToList() ?? [];
        if (choices.Count < 2)
        {
            return ProtoComments.Get(field);
        }

        var names = string.Join(" or ", choices.Select(choice => $"`{choice.JsonName}`"));
        var rule = ProtoComments.Join(": ", $"Either {names}", ProtoComments.Get(field.ContainingOneof));
        return ProtoComments.Join("\n\n", ProtoComments.Get(field), rule);
    }

    /// <summary>Adds the schema of a message, and returns a reference to it.</summary>
    public JsonObject Add(MessageDescriptor type) => Add(type.Name, type, [.. ApiJson.GetFields(type)]);

    /// <summary>Adds a schema with only some fields of a message, and returns a reference to it.</summary>
    public JsonObject Add(string name, MessageDescriptor type, IReadOnlyList<FieldDescriptor> fields)
    {
        JsonObject properties = [];
        JsonArray required = [];
        foreach (var field in fields)
        {
            var isRequired = !Protos.Inputs.Contains(type) && IsAlwaysWritten(field);
            properties[field.JsonName] = CreateProperty(field, isRequired, Describe(field, fields));
            if (isRequired)
            {
                required.Add(field.JsonName);
            }

            if (field.FieldType == FieldType.Bytes)
            {
                var base64 = Scalar("string", "byte");
                base64["nullable"] = true;
                base64["description"] = $"Replaces `{field.JsonName}` for bytes that are not text.";
                properties[field.JsonName + ApiJson.Base64Suffix] = base64;
            }
        }

        var schema = new JsonObject
        {
            ["type"] = "object",
            ["description"] = ProtoComments.Get(type),
            ["required"] = required.Count > 0 ? required : null,
            ["properties"] = properties,
        };
        return Add(name, schema);
    }

    public JsonObject GetSchema(FieldDescriptor field) =>
        field switch
        {
            { IsMap: true } => new()
            {
                ["type"] = "object",
                ["additionalProperties"] = GetValueSchema(ApiJson.GetMapValue(field)),
            },
            { IsRepeated: true } => new() { ["type"] = "array", ["items"] = GetValueSchema(field) },
            _ => GetValueSchema(field),
        };

    private static bool IsAlwaysWritten(FieldDescriptor field) =>
        field.IsRepeated
            ? !ApiJson.IsAbsentIfEmpty(field)
            : field is { HasPresence: false, FieldType: not (FieldType.Enum or FieldType.Bytes) };

    private JsonObject Add(string name, JsonObject schema)
    {
        schemas[name] = schema;
        return new() { ["$ref"] = $"#/components/schemas/{name}" };
    }

    private JsonObject CreateProperty(FieldDescriptor field, bool isRequired, string? description)
    {
        var schema = GetSchema(field);
        if (schema.ContainsKey("$ref"))
        {
            // OpenAPI 3.0 ignores the siblings of $ref.
            schema = new() { ["allOf"] = new JsonArray(schema) };
        }

        schema["nullable"] = isRequired ? null : true;
        schema["description"] = description;
        return schema;
    }

    private JsonObject GetValueSchema(FieldDescriptor field) =>
        field.FieldType switch
        {
            FieldType.String or FieldType.Bytes => Scalar("string"),
            FieldType.Bool => Scalar("boolean"),
            FieldType.Int32 or FieldType.UInt32 => Scalar("integer", "int32"),
            FieldType.Int64 or FieldType.UInt64 => Scalar("integer", "int64"),
            FieldType.Double => Scalar("number", "double"),
            FieldType.Enum => AddEnum(field.EnumType),
            // The format "duration" would mean ISO 8601.
            _ when field.Is<Duration>() => new() { ["type"] = "string", ["example"] = "30s" },
            _ when field.Is<Timestamp>() => Scalar("string", "date-time"),
            _ => Add(field.MessageType),
        };

    private JsonObject AddEnum(EnumDescriptor type)
    {
        var values = ApiJson.GetValues(type).ToList();
        var explanations =
            from value in values
            let comment = ProtoComments.Get(type.FindValueByNumber((int)(object)value))
            where comment.Length > 0
            select $"- `{ApiJson.GetName(value)}`: {comment}";
        var schema = Scalar("string");
        schema["description"] = ProtoComments.Join("\n", [ProtoComments.Get(type), .. explanations]);
        schema["enum"] = new JsonArray([.. values.Select(ApiJson.GetName)]);
        return Add(type.Name, schema);
    }
}
