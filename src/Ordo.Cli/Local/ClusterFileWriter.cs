using Ordo.Cli.Files;
using Ordo.Server.Options;

namespace Ordo.Cli.Local;

internal static class ClusterFileWriter
{
    /// <summary>Writes the file atomically and durably. A crash leaves either the old file or the new one.</summary>
    /// <exception cref="IOException">The file cannot be written or flushed.</exception>
    public static void Save(
        this ClusterFile cluster,
        string path,
        string? etcdServers = null,
        string? etcdPrefix = null
    )
    {
        using var file = new PendingFile(path, isSecret: false);
        cluster.WriteTo(file.Stream, etcdServers, etcdPrefix);
        file.Commit();
    }
}
