namespace Ordo.Server.Options;

/// <summary>Constants for the setting keys that the code mentions, usually in error messages.</summary>
internal static class SettingKeys
{
    public const string Member = "member";
    public const string Members = "cluster:members";
    public const string Data = "data";
    public const string Listen = "listen";
    public const string Backend = "backend";
    public const string ElectionTimeoutMin = "election:timeoutMin";
    public const string ElectionTimeoutMax = "election:timeoutMax";
    public const string Heartbeat = "election:heartbeatInterval";
    public const string EtcdServers = "etcd:servers";
    public const string EtcdPrefix = "etcd:prefix";
    public const string EtcdUser = "etcd:user";
    public const string EtcdInsecure = "etcd:insecure";
    public const string AllowedHosts = "http:allowedHosts";
    public const string AllowedOrigins = "http:allowedOrigins";
    public const string TlsCertificate = "tls:certificate";
    public const string TlsKey = "tls:key";
    public const string TlsCa = "tls:ca";
    public const string AdminToken = "access:adminToken";
    public const string IssuerCa = "access:issuerCa";
    public const string IssuerTokenFile = "access:issuerTokenFile";
    public const string MemberZooKeeperPort = "zookeeperPort";
    public const string ZooKeeperPort = "zookeeper:port";
    public const string ZooKeeperSuperUser = "zookeeper:super";
}
