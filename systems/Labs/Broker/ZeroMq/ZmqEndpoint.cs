namespace Ordo.Systems.Labs.Broker.ZeroMq;

internal static class ZmqEndpoint
{
    /// <summary>Formats a TCP endpoint for libzmq, with brackets around an IPv6 address.</summary>
    public static string ForTcp(string host, int port) =>
        $"tcp://{(host.Contains(':', StringComparison.Ordinal) ? $"[{host}]" : host)}:{port}";
}
