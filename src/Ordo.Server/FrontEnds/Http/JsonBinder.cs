using System.Collections;
using System.Text.Json;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Microsoft.AspNetCore.Http;
using Ordo.Protocol.V1;
using Ordo.Server.FlowControl;
using Ordo.Server.Json;

namespace Ordo.Server.Http;

/// <summary>Reads a JSON body into a request, by the rules of <see cref="ApiJson"/>.</summary>
/// <remarks>
/// Null counts as absent, also for the whole body, because generated clients send it for what the caller has not set.
/// An unknown field is an error, because ignoring a misspelled condition could change data.
/// </remarks>
internal sealed class JsonBinder
{
    private readonly HashSet<FieldDescriptor> _sentFields = [];

    /// <returns>The fields that have a value in the body, at any depth.</returns>
    /// <exception cref="BindingException">The JSON is malformed, too large, or does not match the fields.</exception>
    public static IReadOnlySet<FieldDescriptor> Bind(
        HttpRequest http,
        byte[] json,
        IMessage request,
        IEnumerable<FieldDescriptor> fields
    )
    {
        try
        {
            var objectBytes = CallMemory.SmallObjectWeight * EstimateObjectBytes(json);
            RequestBody.Reserve(http, ((long)RequestBody.CopiesPerJsonBody * json.Length) + objectBytes);
            using var document = JsonDocument.Parse(json, new JsonDocumentOptions { AllowDuplicateProperties = false });
            var binder = new JsonBinder();
            if (document.RootElement.ValueKind != JsonValueKind.Null)
            {
                binder.BindObject(document.RootElement, request, fields);
            }

            return binder._sentFields;
        }
        catch (Exception failure) when (failure is JsonException or InvalidOperationException)
        {
            // InvalidOperationException means that the body is not an object, or that a string is not valid Unicode.
            throw BindingException.Invalid(
                $"The body is not a valid JSON object, or it repeats a field. Allowed fields: {JoinNames(fields)}."
            );
        }
    }

    /// <summary>Counts the values before they are allocated, because three bytes can become a whole object.</summary>
    private static long EstimateObjectBytes(byte[] json)
    {
        var reader = new Utf8JsonReader(json);
        long bytes = 0;
        while (reader.Read())
        {
            bytes += reader.TokenType switch
            {
                JsonTokenType.StartObject => ParsedSize.ObjectBytes,
                JsonTokenType.EndObject or JsonTokenType.EndArray or JsonTokenType.Null => 0,
                _ => ParsedSize.ValueBytes,
            };
        }

        return bytes <= ParsedSize.MaxBytes
            ? bytes
            : throw BindingException.Invalid("The body has too many values. Split it into several requests.");
    }

    private IMessage BindObject(JsonElement json, IMessage message, IEnumerable<FieldDescriptor> fields)
    {
        foreach (var property in json.EnumerateObject())
        {
            var field = fields.FirstOrDefault(candidate =>
                property.NameEquals(candidate.JsonName) || IsBase64Of(property, candidate)
            )
                ?? throw BindingException.Invalid(
                    $"Unknown field {ClientInputText.QuoteAndTruncate(property.Name)}. "
                        + $"Allowed fields: {JoinNames(fields)}."
                );
            if (property.Value.ValueKind != JsonValueKind.Null)
            {
                BindField(property, message, field);
                _sentFields.Add(field);
            }
        }

        return message;
    }

    private void BindField(JsonProperty property, IMessage message, FieldDescriptor field)
    {
        if (field.IsMap)
        {
            var map = (IDictionary)field.Accessor.GetValue(message);
            foreach (var entry in Require(property, JsonValueKind.Object, "an object").EnumerateObject())
            {
                map[entry.Name] = ReadValue(entry.Value, ApiJson.GetMapValue(field));
            }
        }
        else if (field.IsRepeated)
        {
            foreach (var item in Require(property, JsonValueKind.Array, "an array").EnumerateArray())
            {
                FieldBinder.Set(message, field, ReadValue(item, field));
            }

            // The operation cannot distinguish an empty list from an omitted one, which opens the node to everyone.
            if (message is CreateNodeRequest { Acl.Count: 0 } && field.FieldNumber == CreateNodeRequest.AclFieldNumber)
            {
                throw BindingException.InvalidValue(
                    field.JsonName,
                    "[]",
                    "at least one entry, or omit it to give world:anyone all permissions"
                );
            }
        }
        else
        {
            var value = IsBase64Of(property, field) ? ReadBase64(property) : ReadValue(property.Value, field);
            FieldBinder.Set(message, field, value);
        }
    }

    private object ReadValue(JsonElement json, FieldDescriptor field) =>
        (json.ValueKind, field.FieldType) switch
        {
            (JsonValueKind.Object, _) when FieldBinder.IsObject(field) => BindObject(
                json,
                FieldBinder.CreateMessage(field.MessageType),
                ApiJson.GetFields(field.MessageType)
            ),
            (JsonValueKind.True or JsonValueKind.False, FieldType.Bool) => json.GetBoolean(),
            (JsonValueKind.Number, not (FieldType.String or FieldType.Bytes)) => FieldBinder.Parse(
                field,
                json.GetRawText()
            ),
            (JsonValueKind.String, not FieldType.Bool) => FieldBinder.Parse(field, json.GetString()!),
            _ => throw FieldBinder.InvalidValue(field, json.GetRawText()),
        };

    private static bool IsBase64Of(JsonProperty property, FieldDescriptor field) =>
        field.FieldType == FieldType.Bytes && property.NameEquals(field.JsonName + ApiJson.Base64Suffix);

    private static ByteString ReadBase64(JsonProperty property) =>
        property.Value.ValueKind == JsonValueKind.String && property.Value.TryGetBytesFromBase64(out var bytes)
            ? UnsafeByteOperations.UnsafeWrap(bytes)
            : throw BindingException.InvalidValue(property.Name, property.Value.GetRawText(), "a Base64 string");

    private static JsonElement Require(JsonProperty property, JsonValueKind kind, string allowed) =>
        property.Value.ValueKind == kind
            ? property.Value
            : throw BindingException.InvalidValue(property.Name, property.Value.GetRawText(), allowed);

    private static string JoinNames(IEnumerable<FieldDescriptor> fields) =>
        string.Join(", ", fields.Select(field => field.JsonName).DefaultIfEmpty("none"));
}
