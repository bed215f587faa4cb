using System.Collections.Generic;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>The results of a command that combines several requests, each of which can succeed or fail.</summary>
/// <remarks>
/// A session stores them as one response. That includes rejections which would be transient on their own, because the
/// other requests have taken effect and the command must not run again.
/// </remarks>
public sealed record GroupResults(IReadOnlyList<CommandResult> Results) : ResultPayload
{
    /// <remarks>
    /// Its decoder always fails. <see cref="ResultCodec"/> reads a group itself, because only the codec knows the
    /// payloads of all modules. This decoder is therefore reached only by a group inside a group, which is malformed.
    /// </remarks>
    internal static ResultDefinition Definition { get; } = new(kind: 7, static (ref reader) =>
        {
            reader.MarkFailed();
            return new GroupResults([]);
        });

    public bool Equals(GroupResults? other) => other is not null && Results.SequenceEqual(other.Results);

    public override int GetHashCode() => Results.Count;

    internal override ResultDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteByte((byte)Results.Count);
        foreach (var result in Results)
        {
            result.WriteTo(writer);
        }
    }
}
