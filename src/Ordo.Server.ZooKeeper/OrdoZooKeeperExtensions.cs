using Ordo.Server.Access;
using Ordo.Server.FlowControl;
using Ordo.Server.Operations;
using Ordo.Server.Options;
using Ordo.Server.ZooKeeper;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds the ZooKeeper front end to an embedded member.</summary>
public static class OrdoZooKeeperExtensions
{
    /// <summary>Lets the member serve its tree to clients of Apache ZooKeeper 3.8.</summary>
    /// <remarks>
    /// This method opens no port. Set <see cref="OrdoMemberOptions.ZooKeeperPort"/>, or <c>zookeeperPort</c> in the
    /// member list. A member that has such a port refuses to start unless this method was called.
    /// </remarks>
    /// <param name="options">The options of the member.</param>
    /// <returns>The same options, so that calls can be chained.</returns>
    /// <exception cref="ArgumentNullException"><paramref name="options"/> is null.</exception>
    /// <example>
    /// <code>
    /// builder.AddOrdoMember(options => options.AddZooKeeperFrontEnd().ZooKeeperPort = 2181);
    /// </code>
    /// </example>
    public static OrdoMemberOptions AddZooKeeperFrontEnd(this OrdoMemberOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        options.CreateZooKeeperFrontEnd = CreateServer;
        return options;
    }

    private static ZooKeeperServer CreateServer(IServiceProvider services)
    {
        var host = services.GetRequiredService<OperationHost>();
        return new ZooKeeperServer(
            host.Member,
            services.GetRequiredService<OrdoMemberOptions>(),
            services.GetRequiredService<Authenticator>(),
            services.GetRequiredService<FlowController>(),
            host.Stopping
        );
    }
}
