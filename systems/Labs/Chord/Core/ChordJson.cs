using System.Text.Json;

namespace Ordo.Systems.Labs.Chord.Core;

/// <summary>The format of the messages between servers, and of the registry's stored view.</summary>
internal static class ChordJson
{
    public static JsonSerializerOptions Options { get; } =
        new()
        {
            IgnoreReadOnlyProperties = true,
            RespectNullableAnnotations = true,
            RespectRequiredConstructorParameters = true,
        };
}
