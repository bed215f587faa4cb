using Google.Protobuf;
using Ordo.Protocol.V1;

namespace Ordo.Client;

/// <summary>One operation of a transaction. See <see cref="ITree.CommitAsync"/>.</summary>
public sealed class NodeOperation
{
    private NodeOperation(TreeUpdate update) => Update = update;

    internal TreeUpdate Update { get; }

    /// <summary>Creates a node whose parent exists.</summary>
    /// <param name="path">The path of the node.</param>
    /// <param name="data">The data of the node.</param>
    /// <param name="options">The settings, or null for a persistent node that no ACL restricts.</param>
    /// <returns>The operation.</returns>
    /// <exception cref="ArgumentException"><see cref="CreateNodeOptions.CreateParents"/> is set.</exception>
    public static NodeOperation Create(
        string path,
        ReadOnlyMemory<byte> data = default,
        CreateNodeOptions? options = null
    ) =>
        options is { CreateParents: true }
            ? throw new ArgumentException(
                "A transaction cannot use CreateParents. Add an operation for each missing parent.",
                nameof(options)
            )
            : new(TreeMapper.ToCreation(path, data, options ?? new CreateNodeOptions()));

    /// <summary>Replaces the data of a node.</summary>
    /// <param name="path">The path of the node.</param>
    /// <param name="data">The new data.</param>
    /// <param name="expectedVersion">The required <see cref="NodeMetadata.Version"/>, or null for any.</param>
    /// <returns>The operation.</returns>
    public static NodeOperation Set(string path, ReadOnlyMemory<byte> data, int? expectedVersion = null)
    {
        var set = new NodeDataUpdate { Data = ByteString.CopyFrom(data.Span) };
        if (expectedVersion is { } version)
        {
            set.ExpectedVersion = version;
        }

        return new(new TreeUpdate { Path = path, SetData = set });
    }

    /// <summary>Deletes a node that has no children.</summary>
    /// <param name="path">The path of the node.</param>
    /// <param name="expectedVersion">The required <see cref="NodeMetadata.Version"/>, or null for any.</param>
    /// <returns>The operation.</returns>
    public static NodeOperation Delete(string path, int? expectedVersion = null) =>
        new(new TreeUpdate { Path = path, Delete = ToCondition(expectedVersion) });

    /// <summary>Fails the transaction unless a node exists and has a version.</summary>
    /// <param name="path">The path of the node.</param>
    /// <param name="expectedVersion">The required <see cref="NodeMetadata.Version"/>, or null for any.</param>
    /// <returns>The operation.</returns>
    public static NodeOperation Check(string path, int? expectedVersion = null) =>
        new(new TreeUpdate { Path = path, Check = ToCondition(expectedVersion) });

    private static NodeCondition ToCondition(int? expectedVersion) =>
        expectedVersion is { } version ? new NodeCondition { ExpectedVersion = version } : new NodeCondition();
}
