using System.Text.Json;
using System.Text.Json.Serialization;
using Ordo.Systems.Labs.Chord.Core;
using Ordo.Systems.Labs.Chord.Core.Messages;

namespace Ordo.Systems.Simulator.Labs.Chord.World;

/// <summary>Formats a message as one trace line, with shortened IDs and with nodes shown by address.</summary>
internal static class MessageFormatter
{
    private static readonly JsonSerializerOptions JsonOptions = new()
    {
        Converters =
        {
            new CompactStringConverter<RingId>(id => id.ToString().TrimEnd('0')),
            new CompactStringConverter<NodeRef>(node => node.Address),
            new JsonStringEnumConverter(),
        },
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault,
    };

    public static string Format(RingMessage message) =>
        $"{message.GetType().Name} {JsonSerializer.Serialize<object>(message, JsonOptions).Replace("\"", "", StringComparison.Ordinal)}";

    private sealed class CompactStringConverter<T>(Func<T, string> format) : JsonConverter<T>
    {
        public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            throw new NotSupportedException();

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
            writer.WriteStringValue(format(value));
    }
}
