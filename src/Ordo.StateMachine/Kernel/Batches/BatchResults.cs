using System.Collections.Generic;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>The results of the commands of a <see cref="BatchCommand"/>, in the same order.</summary>
public sealed record BatchResults(IReadOnlyList<CommandResult> Results) : ResultPayload
{
    internal static ResultDefinition Definition { get; } = new(kind: 6, Read);

    public bool Equals(BatchResults? other) => other is not null && Results.SequenceEqual(other.Results);

    public override int GetHashCode() => Results.Count;

    internal override ResultDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        foreach (var result in Results)
        {
            result.WriteTo(writer);
        }
    }

    /// <summary>Always fails. Sessions store the result of each command, and never that of a whole batch.</summary>
    private static BatchResults Read(ref ByteReader reader)
    {
        reader.MarkFailed();
        return new BatchResults([]);
    }
}
