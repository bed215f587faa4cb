using Microsoft.Extensions.Logging.Abstractions;
using Ordo.Client;
using Ordo.Client.Hosting;

namespace Microsoft.Extensions.Configuration;

/// <summary>Reads an application's configuration from Ordo.</summary>
public static class OrdoConfigurationBuilderExtensions
{
    /// <summary>Adds the nodes below a path as settings, and reloads them whenever they change.</summary>
    /// <remarks>
    /// With the path <c>/shop</c>, the node <c>/shop/Mail/Host</c> becomes the key <c>Mail:Host</c>. Its data is the
    /// value, in UTF-8, without a byte order mark and one final newline. Each reload replaces all settings with an
    /// atomic read of the subtree, which can have up to 3 MiB and 12,000 nodes.
    /// During an outage, the last settings stay in effect. A failed reload is retried, and is written to the
    /// client's log.
    /// </remarks>
    /// <param name="builder">The builder of the configuration.</param>
    /// <param name="client">The client to read with. Dispose it after the configuration.</param>
    /// <param name="path">The root of the subtree.</param>
    /// <param name="optional">
    /// Whether to start without the settings if the node is missing or cannot be read within the client's timeout.
    /// Otherwise, loading the configuration throws an <see cref="OrdoException"/>.
    /// </param>
    /// <returns>The builder.</returns>
    public static IConfigurationBuilder AddOrdoTree(
        this IConfigurationBuilder builder,
        IOrdoClient client,
        string path,
        bool optional = false
    )
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(client);
        ArgumentException.ThrowIfNullOrEmpty(path);
        return builder.Add(new TreeSource(client, path, optional));
    }

    private sealed class TreeSource(IOrdoClient client, string path, bool isOptional) : IConfigurationSource
    {
        public IConfigurationProvider Build(IConfigurationBuilder builder) =>
            new TreeConfigurationProvider(
                client.GetNode(path),
                isOptional,
                ClientClock.Of(client),
                (client as OrdoClient)?.Logger ?? NullLogger.Instance
            );
    }
}
