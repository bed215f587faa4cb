using System.Collections.Generic;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>The result of one successful operation.</summary>
/// <remarks>It holds no path, so that the results of the largest transaction fit in one snapshot record.</remarks>
/// <param name="Stat">
/// The metadata of the node right after the operation. It is all zeros for a deletion or a check.
/// </param>
/// <param name="SequenceNumber">The suffix of a new sequential node, and otherwise 0.</param>
public readonly record struct TreeOperationResult(NodeStat Stat, long SequenceNumber = 0);

/// <summary>The result of a successful <see cref="UpdateTreeCommand"/>, with one entry for each operation.</summary>
public sealed record UpdatedTree(IReadOnlyList<TreeOperationResult> Results) : ResultPayload
{
    internal static ResultDefinition Definition { get; } = new(kind: 80, Read);

    public bool Equals(UpdatedTree? other) => other is not null && Results.SequenceEqual(other.Results);

    public override int GetHashCode() => Results.Count;

    internal override ResultDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteVarUInt64((ulong)Results.Count);
        for (var i = 0; i < Results.Count; i++)
        {
            var (stat, sequenceNumber) = Results[i];
            stat.WriteTo(writer);
            writer.WriteVarInt64(sequenceNumber);
        }
    }

    private static UpdatedTree Read(ref ByteReader reader)
    {
        var results = new TreeOperationResult[reader.ReadBoundedVarInt32(TreeRules.MaxOperations)];
        for (var i = 0; i < results.Length; i++)
        {
            results[i] = new TreeOperationResult(NodeStat.Read(ref reader), reader.ReadVarInt64());
        }

        return new UpdatedTree(results);
    }
}

/// <summary>
/// Identifies the operation that made an <see cref="UpdateTreeCommand"/> fail. The first has index 0.
/// </summary>
public sealed record FailedTreeOperation(int Index) : ResultPayload
{
    internal static ResultDefinition Definition { get; } =
        new(kind: 81, static (ref reader) =>
            new FailedTreeOperation(reader.ReadBoundedVarInt32(TreeRules.MaxOperations))
        );

    internal override ResultDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer) => writer.WriteVarUInt64((ulong)Index);
}
