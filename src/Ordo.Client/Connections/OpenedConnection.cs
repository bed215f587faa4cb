using Ordo.Protocol.V1;

namespace Ordo.Client.Connections;

/// <summary>An open connection, and the cluster status that its member has just returned.</summary>
internal sealed record OpenedConnection(MemberConnection Connection, Cluster Status) : IDisposable
{
    public void Dispose() => Connection.Channel.Dispose();
}
