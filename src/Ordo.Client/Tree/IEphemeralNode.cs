namespace Ordo.Client;

/// <summary>An ephemeral node whose lease the client renews. Disposing it deletes the node.</summary>
public interface IEphemeralNode : IAsyncDisposable
{
    /// <summary>Gets the path, including the number of a sequential node.</summary>
    string Path { get; }

    /// <summary>Gets the ID of the node's lease.</summary>
    long LeaseId { get; }

    /// <summary>Gets a token that is canceled when the lease was revoked or could not be renewed in time.</summary>
    /// <remarks>
    /// The cluster then deletes the node. Disposing or explicitly deleting the node does not cancel the token. To learn
    /// that another client has deleted the node, watch its path.
    /// </remarks>
    CancellationToken Lost { get; }
}
