using System.Collections.Concurrent;
using System.Text.Json;
using Google.Protobuf.Reflection;

namespace Ordo.Server.Json;

/// <summary>The rules by which the messages of <c>ordo.v1</c> appear as JSON, in the HTTP API and in the CLI.</summary>
/// <remarks>
/// The rules follow https://protobuf.dev/programming-guides/json, with three differences that make the API easier to
/// use from a shell. A 64-bit integer is a number unless the client asks for strings. An enum value is a short name
/// such as <c>year</c>. Bytes are text if possible, and otherwise Base64 in a field with <see cref="Base64Suffix"/>.
/// </remarks>
internal static class ApiJson
{
    public const string ContentType = "application/json";
    public const string Base64Suffix = "Base64";

    private static readonly ConcurrentDictionary<MessageDescriptor, FieldDescriptor[]> FieldsByType = new();
    private static readonly ConcurrentDictionary<Enum, string> NamesByValue = new();

    public static FieldDescriptor[] GetFields(MessageDescriptor type) =>
        FieldsByType.GetOrAdd(type, static message => [.. message.Fields.InDeclarationOrder()]);

    public static bool Is<TMessage>(this FieldDescriptor field) =>
        field.FieldType == FieldType.Message && field.MessageType.ClrType == typeof(TMessage);

    /// <summary>Returns the field that describes the values of a map.</summary>
    public static FieldDescriptor GetMapValue(FieldDescriptor map) => map.MessageType.FindFieldByName("value");

    /// <summary>Whether a field is null instead of absent. Monitoring scripts rely on finding <c>leader</c>.</summary>
    public static bool IsNullIfUnset(FieldDescriptor field) => field.FullName == "ordo.v1.Cluster.leader";

    /// <summary>Whether a list is absent instead of empty. That keeps common responses short.</summary>
    public static bool IsAbsentIfEmpty(FieldDescriptor field) =>
        field.FullName
            is "ordo.v1.NextResponse.numbers"
                or "ordo.v1.Problem.columns"
                or "ordo.v1.ListChildrenResponse.subtree_paths";

    /// <summary>Returns the values of an enum without the unspecified one, which JSON expresses by absence.</summary>
    public static IEnumerable<Enum> GetValues(EnumDescriptor type) =>
        type.Values.Where(value => value.Number != 0).Select(value => (Enum)Enum.ToObject(type.ClrType, value.Number));

    public static string GetName(Enum value)
    {
        if (NamesByValue.TryGetValue(value, out var name))
        {
            return name;
        }

        // A message can have any number as a value, so only the defined ones are kept.
        name = JsonNamingPolicy.KebabCaseLower.ConvertName(value.ToString());
        return Enum.IsDefined(value.GetType(), value) ? NamesByValue.GetOrAdd(value, name) : name;
    }
}
