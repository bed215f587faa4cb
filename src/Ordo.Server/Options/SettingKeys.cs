namespace Ordo.Server.Options;

/// <summary>Constants for the setting keys that the code mentions, usually in error messages.</summary>
internal static class SettingKeys
{
    public const string Member = "member";
    public const string Members = "cluster:members";
    public const string Data = "data";
    public const string Listen = "listen";
    public const string Backend = "backend";
    public const string ElectionTimeoutMin = "election:timeoutMinMs";
    public const string ElectionTimeoutMax = "election:timeoutMaxMs";
    public const string Heartbeat = "election:heartbeatMs";
    public const string EtcdServers = "etcd:servers";
    public const string EtcdPrefix = "etcd:prefix";
    public const string EtcdUser = "etcd:user";
    public const string EtcdInsecure = "etcd:insecure";
    public const string AllowedHosts = "http:allowedHosts";
    public const string AllowedOrigins = "http:allowedOrigins";
    public const string TlsCertificate = "tls:certificate";
    public const string TlsKey = "tls:key";
    public const string TlsCa = "tls:ca";
    public const string AdminToken = "access:admin";
    public const string ZooKeeperPort = "zookeeperPort";
    public const string ZooKeeperSuperUser = "zookeeper:super";
}
