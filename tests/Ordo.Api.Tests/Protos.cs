using Google.Protobuf.Reflection;
using Ordo.Protocol.V1;
using Ordo.Server.Http;
using Ordo.Server.Json;

namespace Ordo.Api.Tests;

/// <summary>The definitions of <c>ordo.v1</c>.</summary>
internal static class Protos
{
    public static IReadOnlyList<FileDescriptor> Files { get; } =
    [
        .. typeof(Problem)
            .Assembly.GetExportedTypes()
            .Select(type => type.GetProperty(nameof(Problem.Descriptor))?.GetValue(null))
            .OfType<FileDescriptor>(),
    ];

    public static IEnumerable<MessageDescriptor> Messages => Files.SelectMany(file => file.MessageTypes);

    public static IEnumerable<ServiceDescriptor> Services => Files.SelectMany(file => file.Services);

    public static IEnumerable<MethodDescriptor> Methods => Services.SelectMany(service => service.Methods);

    /// <summary>The requests, and all messages that they contain.</summary>
    public static IReadOnlySet<MessageDescriptor> Inputs { get; } =
        Methods.SelectMany(rpc => WithNestedMessages(rpc.InputType)).ToHashSet();

    private static IEnumerable<MessageDescriptor> WithNestedMessages(MessageDescriptor type) =>
        ApiJson
            .GetFields(type)
            .Where(FieldBinder.IsObject)
            .SelectMany(field => WithNestedMessages(field.MessageType))
            .Append(type);
}
