using Google.Protobuf;
using Google.Protobuf.Reflection;
using Google.Protobuf.WellKnownTypes;
using Ordo.Protocol.V1;
using Ordo.TestKit.ZooKeeper;

namespace Ordo.FaultInjector.Hostile;

/// <summary>
/// Derives targets from the protobuf descriptors, which have one RPC for each operation of the server.
/// </summary>
internal static class GrpcTargets
{
    public const string ContentType = "application/grpc";

    public static IEnumerable<MethodDescriptor> Rpcs =>
        typeof(SequenceService)
            .Assembly.GetExportedTypes()
            .Select(type => type.GetProperty("Descriptor")?.GetValue(null))
            .OfType<ServiceDescriptor>()
            .SelectMany(service => service.Methods);

    /// <summary>Lists a target for each RPC, and another for each alternative of a oneof in its request.</summary>
    public static IEnumerable<Target> List()
    {
        foreach (var rpc in Rpcs)
        {
            foreach (var choice in ListAlternatives(rpc.InputType).Prepend(null))
            {
                yield return Create(
                    $"{rpc.Service.Name}.{rpc.Name}.{choice?.JsonName}".TrimEnd('.'),
                    $"/{rpc.Service.FullName}/{rpc.Name}",
                    rpc.IsClientStreaming,
                    values => Encode(rpc.InputType, choice, values)
                );
            }
        }

        yield return Create("Health.Check", "/grpc.health.v1.Health/Check", isStream: false, _ => []);
        yield return Create("Health.Watch", "/grpc.health.v1.Health/Watch", isStream: false, _ => []);

        // Field 4 of a reflection request asks for the file that defines a symbol.
        byte[] findSymbol = [0x22, 20, .. "ordo.v1.TopicService"u8];
        foreach (var version in (string[])["v1", "v1alpha"])
        {
            var url = $"/grpc.reflection.{version}.ServerReflection/ServerReflectionInfo";
            yield return Create($"Reflection.{version}", url, isStream: true, _ => findSymbol);
        }
    }

    private static Target Create(string name, string url, bool isStream, Func<FieldValues, byte[]> encode) =>
        new($"grpc.{name}", values =>
        {
            // These tags start and end a group with the field number 100.
            byte[] message = [.. encode(values), .. values.CreateUnknownGroups([0xA3, 0x06], [0xA4, 0x06])];

            // A gRPC frame has a compression flag and a big-endian length, which is how Jute encodes these values.
            return new HttpPayload(Jute.Encode(false, message), HttpMethod.Post, url, ContentType, isStream);
        });

    private static bool IsAlternative(FieldDescriptor field) => field.ContainingOneof?.Fields.Count > 1;

    private static IEnumerable<FieldDescriptor?> ListAlternatives(MessageDescriptor message)
    {
        var fields = message.Fields.InFieldNumberOrder();
        var nested = fields.Where(field => field.FieldType == FieldType.Message);
        return fields.Where(IsAlternative).Concat(nested.SelectMany(field => ListAlternatives(field.MessageType)));
    }

    private static byte[] Encode(MessageDescriptor message, FieldDescriptor? choice, FieldValues values)
    {
        using var buffer = new MemoryStream();
        using var output = new CodedOutputStream(buffer, bufferSize: 64);
        foreach (var field in message.Fields.InFieldNumberOrder())
        {
            foreach (var element in GetElements(field, choice, values))
            {
                Write(output, field, element);
            }
        }

        output.Flush();
        return buffer.ToArray();
    }

    private static object?[] GetElements(FieldDescriptor field, FieldDescriptor? choice, FieldValues values)
    {
        if (values.Omits(field.JsonName) || (IsAlternative(field) && !LeadsTo(field, choice)))
        {
            return [];
        }

        if (field.FieldType == FieldType.Enum)
        {
            var names = values.Choose(field.JsonName, field.EnumType.Values.Skip(1).Select(value => value.Name));
            return [.. names.Select(name => (long)field.EnumType.FindValueByName(name).Number)];
        }

        return field.IsRepeated
            ? values.CreateList(() => GetValue(field, choice, values))
            : [GetValue(field, choice, values)];
    }

    private static bool LeadsTo(FieldDescriptor field, FieldDescriptor? choice) =>
        field == choice
        || (field.FieldType == FieldType.Message && ListAlternatives(field.MessageType).Contains(choice));

    private static object? GetValue(FieldDescriptor field, FieldDescriptor? choice, FieldValues values)
    {
        var isRequired = field == choice || (field.IsRepeated && values.Mutation.Count > 1);
        return field.FieldType switch
        {
            FieldType.Message when field.MessageType == Duration.Descriptor => values.GetSeconds(field.JsonName)
                is { } seconds
                ? new Duration { Seconds = seconds }.ToByteArray()
                : null,
            FieldType.Message => Encode(field.MessageType, choice, values) is var bytes
            && (bytes.Length > 0 || isRequired)
                ? bytes
                : null,
            FieldType.Bytes => values.Data,
            FieldType.String => values.GetText(field.JsonName) ?? (isRequired ? "1" : null),
            FieldType.Bool => isRequired || values.GetFlag(field.JsonName) ? 1L : null,
            _ => values.GetNumber(field.JsonName) ?? (isRequired ? 1L : null),
        };
    }

    private static void Write(CodedOutputStream output, FieldDescriptor field, object? value)
    {
        switch (value)
        {
            case byte[] bytes:
                output.WriteTag(field.FieldNumber, WireFormat.WireType.LengthDelimited);
                output.WriteBytes(UnsafeByteOperations.UnsafeWrap(bytes));
                break;
            case string text:
                output.WriteTag(field.FieldNumber, WireFormat.WireType.LengthDelimited);
                output.WriteString(text);
                break;

            case long number:
                output.WriteTag(field.FieldNumber, WireFormat.WireType.Varint);
                output.WriteInt64(number);
                break;
        }
    }
}
