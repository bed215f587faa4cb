using Google.Protobuf;
using Ordo.Protocol.V1;

namespace Ordo.Client;

/// <summary>One operation of a transaction. See <see cref="IOrdoClient.CommitAsync"/>.</summary>
public sealed class NodeOperation
{
    private NodeOperation(Protocol.V1.NodeOperation message) => Message = message;

    internal Protocol.V1.NodeOperation Message { get; }

    /// <summary>Creates a node whose parent exists.</summary>
    /// <param name="path">The path of the node.</param>
    /// <param name="data">The data of the node.</param>
    /// <param name="options">The settings, or null for a persistent node that no ACL restricts.</param>
    /// <returns>The operation.</returns>
    /// <exception cref="ArgumentException"><see cref="NodeOptions.CreateParents"/> is set.</exception>
    public static NodeOperation Create(string path, ReadOnlyMemory<byte> data = default, NodeOptions? options = null) =>
        options is { CreateParents: true }
            ? throw new ArgumentException(
                "A transaction cannot use CreateParents. Add an operation for each missing parent.",
                nameof(options)
            )
            : new NodeOperation(new() { Create = (options ?? new NodeOptions()).ToRequest(path, data) });

    /// <summary>Replaces the data of a node.</summary>
    /// <param name="path">The path of the node.</param>
    /// <param name="data">The new data.</param>
    /// <param name="expectedVersion">The required <see cref="NodeMetadata.Version"/>, or null for any.</param>
    /// <returns>The operation.</returns>
    public static NodeOperation Update(string path, ReadOnlyMemory<byte> data, int? expectedVersion = null)
    {
        var request = new UpdateNodeRequest { Path = path, Data = ByteString.CopyFrom(data.Span) };
        if (expectedVersion is not null)
        {
            request.ExpectedVersion = expectedVersion.Value;
        }

        return new NodeOperation(new() { Update = request });
    }

    /// <summary>Deletes a node that has no children.</summary>
    /// <param name="path">The path of the node.</param>
    /// <param name="expectedVersion">The required <see cref="NodeMetadata.Version"/>, or null for any.</param>
    /// <returns>The operation.</returns>
    public static NodeOperation Delete(string path, int? expectedVersion = null)
    {
        var request = new DeleteNodeRequest { Path = path };
        if (expectedVersion is not null)
        {
            request.ExpectedVersion = expectedVersion.Value;
        }

        return new NodeOperation(new() { Delete = request });
    }

    /// <summary>Fails the transaction unless a node exists and has a version.</summary>
    /// <param name="path">The path of the node.</param>
    /// <param name="expectedVersion">The required <see cref="NodeMetadata.Version"/>, or null for any.</param>
    /// <returns>The operation.</returns>
    public static NodeOperation Check(string path, int? expectedVersion = null)
    {
        var request = new NodeCheck { Path = path };
        if (expectedVersion is not null)
        {
            request.ExpectedVersion = expectedVersion.Value;
        }

        return new NodeOperation(new() { Check = request });
    }
}
