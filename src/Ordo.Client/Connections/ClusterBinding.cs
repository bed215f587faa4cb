using Grpc.Core;
using Ordo.Protocol.V1;

namespace Ordo.Client.Connections;

/// <summary>The cluster to which a client is bound, and what it has found at its endpoints instead.</summary>
/// <remarks>Only one connection attempt runs at a time, and nothing else changes this class.</remarks>
internal sealed class ClusterBinding(ClientSettings settings)
{
    private volatile string? _id = settings.ClusterId?.ToString();

    /// <summary>
    /// The ID that every request carries. Unless it is configured, it is null until the first member has answered.
    /// </summary>
    public string? Id
    {
        get => _id;
        set => _id = value;
    }

    /// <summary>
    /// The cluster status from the latest connection attempt, or null if that member belongs to a cluster. The client
    /// does not stay connected to a member without a cluster. It returns this saved reply when the application asks for
    /// the status.
    /// </summary>
    public Cluster? UninitializedCluster { get; set; }

    /// <summary>
    /// The error that every call gets if the endpoints belong to several clusters or to the wrong cluster. Null if the
    /// client has found no such mismatch.
    /// </summary>
    public OrdoRejectedException? MismatchError { get; set; }

    public Metadata AddClusterId(Metadata headers)
    {
        if (_id is { } clusterId)
        {
            headers.Add(MemberChannel.ClusterIdHeader, clusterId);
        }

        return headers;
    }
}
