using Ordo.Server.Options;
using Ordo.Storage;

namespace Ordo.Cli.Local;

internal static class ClusterFileWriter
{
    /// <summary>Writes the file atomically. A crash leaves either the old file or the new one.</summary>
    /// <remarks>The contents are flushed. To make the rename durable, the caller must flush the directory.</remarks>
    /// <exception cref="IOException">The file cannot be written or flushed.</exception>
    public static void Save(
        this ClusterFile cluster,
        string path,
        string? etcdServers = null,
        string? etcdPrefix = null
    )
    {
        var temporaryPath = path + ".new";
        using (var file = File.Create(temporaryPath))
        {
            cluster.WriteTo(file, etcdServers, etcdPrefix);
            file.FlushToDisk();
        }

        File.Move(temporaryPath, path, overwrite: true);
    }
}
