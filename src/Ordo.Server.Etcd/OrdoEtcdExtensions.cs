using Ordo.Server.Etcd;
using Ordo.Server.Options;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds the etcd log backend to an embedded member.</summary>
public static class OrdoEtcdExtensions
{
    /// <summary>Lets the member store its log in an existing etcd cluster.</summary>
    /// <remarks>
    /// This method does not select the backend. Set <c>Ordo:backend</c> to <c>etcd</c>, and list the servers in
    /// <c>Ordo:etcd:servers</c>. A member with those settings refuses to start unless this method was called.
    /// </remarks>
    /// <param name="options">The options of the member.</param>
    /// <returns>The same options, so that calls can be chained.</returns>
    /// <exception cref="ArgumentNullException"><paramref name="options"/> is null.</exception>
    /// <example>
    /// <code>
    /// builder.AddOrdoMember(options => options.AddEtcdBackend());
    /// </code>
    /// </example>
    public static OrdoMemberOptions AddEtcdBackend(this OrdoMemberOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        options.CreateEtcdBackend = etcd => new EtcdBackendProvider(etcd);
        return options;
    }
}
