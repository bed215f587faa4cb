namespace Ordo.TestKit;

/// <summary>The identity and addresses of one etcd server.</summary>
public sealed record EtcdServer(string Name, string DataDirectory, string ClientUrl, string PeerUrl)
{
    /// <summary>The address for clients as <c>host:port</c>.</summary>
    public string ClientAddress => new Uri(ClientUrl).Authority;

    /// <summary>Returns the arguments with which <c>etcd</c> runs this server as a part of a cluster.</summary>
    public string[] GetArguments(IEnumerable<EtcdServer> cluster) =>
        [
            .. GetIdentityArguments(cluster),
            $"--listen-client-urls={ClientUrl}",
            $"--advertise-client-urls={ClientUrl}",
            $"--listen-peer-urls={PeerUrl}",
        ];

    /// <summary>Returns the arguments that <c>etcd</c> and <c>etcdctl snapshot restore</c> have in common.</summary>
    internal string[] GetIdentityArguments(IEnumerable<EtcdServer> cluster) =>
        [
            $"--name={Name}",
            $"--data-dir={DataDirectory}",
            $"--initial-advertise-peer-urls={PeerUrl}",
            $"--initial-cluster={string.Join(',', cluster.Select(peer => $"{peer.Name}={peer.PeerUrl}"))}",
        ];
}
